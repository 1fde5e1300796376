package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"time"

	"github.com/redis/go-redis/v9"
)

var (
	ctx = context.Background()
	// A group belongs to one connection.
	client = redis.NewClient(&redis.Options{Addr: "127.0.0.1:" + os.Args[1], PoolSize: 1})
)

func run(command ...any) any {
	reply, err := client.Do(ctx, command...).Result()
	if err != nil {
		panic(err)
	}
	return reply
}

func expect(reply any, expected string) {
	if shown := fmt.Sprint(reply); shown != expected {
		panic(shown + " is not " + expected)
	}
}

func main() {
	expect(run("CREATE", "@orders"), "OK")
	replies, err := client.Pipelined(ctx, func(pipeline redis.Pipeliner) error {
		for order := range 100 {
			pipeline.Do(ctx, "PUB", "orders", "DURABLE", fmt.Sprint("order ", order))
		}
		return nil
	})
	if err != nil {
		panic(err)
	}
	expect(replies[99].(*redis.Cmd).Val(), "[99 DURABLE]")
	expect(run("FETCH", "@orders", "billing", 60, 1000).([]any)[59], "[MSG 59 order 59]")
	expect(run("ACK", "@orders", "billing", 59), "60")

	fmt.Println("READY")
	bufio.NewReader(os.Stdin).ReadString('\n')

	for {
		// With an id it is stored once, however often it is sent.
		reply, err := client.Do(ctx, "PUB", "orders", "DURABLE", "order 100", "id=7:1").Result()
		if err == nil {
			expect(reply, "[100 DURABLE]")
			break
		}
		time.Sleep(100 * time.Millisecond)
	}
	rest := run("FETCH", "@orders", "billing", 100, 1000).([]any)
	expect([]any{len(rest), rest[0], rest[40]}, "[41 [MSG 60 order 60] [MSG 100 order 100]]")
	expect(run("RESERVE", "@orders", "mail", 1, 0, 30000), "[[MSG 0 order 0]]")
	expect(run("CONFIRM", "@orders", "mail", 0), "1")

	// The commands for streams.
	check := func(value any, err error) string {
		if err != nil {
			panic(err)
		}
		return fmt.Sprint(value)
	}
	expect(check(client.XGroupCreateMkStream(ctx, "events", "mail", "$").Result()), "OK")
	for order := range 3 {
		id := check(client.XAdd(ctx, &redis.XAddArgs{Stream: "events", Values: []any{"order", order}}).Result())
		expect(id, fmt.Sprintf("%d-1", order))
	}
	read := func(id string) string {
		streams, err := client.XReadGroup(ctx, &redis.XReadGroupArgs{
			Group: "mail", Consumer: "worker:1", Streams: []string{"events", id}, Count: 2, Block: time.Second,
		}).Result()
		check(streams, err)
		first := streams[0].Messages[0]
		return fmt.Sprintf("%s %d %s %v", streams[0].Stream, len(streams[0].Messages), first.ID, first.Values)
	}
	expect(read(">"), "events 2 0-1 map[order:0]")
	expect(check(client.XAck(ctx, "events", "mail", "0-1").Result()), "1")
	expect(read("0"), "events 1 1-1 map[order:1]")
	pending, err := client.XPending(ctx, "events", "mail").Result()
	expect(check(pending, err), fmt.Sprint(&redis.XPending{Count: 1, Lower: "1-1", Higher: "1-1", Consumers: map[string]int64{"worker:1": 1}}))
	claimed, next, err := client.XAutoClaim(ctx, &redis.XAutoClaimArgs{
		Stream: "events", Group: "mail", Consumer: "worker:2", Start: "0", Count: 5,
	}).Result()
	expect(check([]any{claimed[0].ID, next}, err), "[1-1 0-0]")
	info, err := client.XInfoStream(ctx, "events").Result()
	expect(check(info.LastEntry.ID, err), "2-1")
	groups, err := client.XInfoGroups(ctx, "events").Result()
	expect(check(groups[0].Pending, err), "1")
	fmt.Println("DONE")
}
