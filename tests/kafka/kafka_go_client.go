// kafka-go as a client of restart.py: three members of the group `orders`, with default settings.
package main

import (
	"context"
	"log"
	"os"

	"github.com/segmentio/kafka-go"
)

func main() {
	for range 3 {
		go consume(context.Background())
	}
	select {}
}

func consume(ctx context.Context) {
	reader := kafka.NewReader(kafka.ReaderConfig{
		Brokers: os.Args[1:2], Topic: "orders", GroupID: "orders", ErrorLogger: log.Default(),
	})
	for {
		message, err := reader.FetchMessage(ctx)
		if err == nil {
			err = reader.CommitMessages(ctx, message)
		}
		if err != nil {
			log.Println(err)
		}
	}
}
