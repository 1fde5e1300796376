// go-redis: goroutines share one client and its pool.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"strings"

	"github.com/redis/go-redis/v9"
)

func call(client *redis.Client, line string) {
	var words []any
	for _, word := range strings.Split(line, "\t") {
		words = append(words, word)
	}
	result, err := client.Do(context.Background(), words[1:]...).Result()
	// JSON has no map with such keys. XREADGROUP answers one, with one stream.
	if streams, ok := result.(map[any]any); ok {
		for _, entries := range streams {
			result = entries
		}
	}
	reply := []any{words[0], nil, result}
	if err != nil && err != redis.Nil {
		reply = []any{words[0], err.Error(), nil}
	}
	text, err := json.Marshal(reply)
	if err != nil {
		panic(err)
	}
	fmt.Println(string(text))
}

func main() {
	client := redis.NewClient(&redis.Options{Addr: "127.0.0.1:" + os.Args[1]})
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		go call(client, lines.Text())
	}
}
