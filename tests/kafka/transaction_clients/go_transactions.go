// franz-go, sarama and kafka-go as clients of isolation.py. The first argument names the library.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/IBM/sarama"
	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kgo"
)

const topic, fetchBytes = "t", 4096

type library struct {
	transact func(outcomes []string)
	consume  func(readsCommitted bool)
}

var brokers = os.Args[3:4]
var ctx = context.Background()

func main() {
	chosen := map[string]library{
		"franz-go": {franzTransact, franzConsume},
		"sarama":   {saramaTransact, saramaConsume},
		"kafka-go": {nil, kafkaGoConsume},
	}[os.Args[1]]
	if os.Args[2] == "transact" {
		chosen.transact(os.Args[4:])
	} else {
		chosen.consume(os.Args[4] == "read_committed")
	}
}

func franzTransact(outcomes []string) {
	client := must(kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.TransactionalID("shop")))
	defer client.Close()
	for _, outcome := range outcomes {
		check(client.BeginTransaction())
		record := kgo.Record{Topic: topic, Key: []byte(outcome), Value: []byte(outcome)}
		check(client.ProduceSync(ctx, &record).FirstErr())
		check(client.EndTransaction(ctx, outcome == "commit"))
	}
}

func franzConsume(readsCommitted bool) {
	options := []kgo.Opt{kgo.SeedBrokers(brokers...), kgo.ConsumeTopics(topic), kgo.FetchMaxPartitionBytes(fetchBytes)}
	if readsCommitted {
		options = append(options, kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	}
	client := must(kgo.NewClient(options...))
	for {
		fetches := client.PollFetches(ctx)
		check(fetches.Err())
		for _, record := range fetches.Records() {
			fmt.Println(record.Offset, string(record.Value))
		}
	}
}

func saramaTransact(outcomes []string) {
	config := sarama.NewConfig()
	config.Net.MaxOpenRequests = 1
	config.Producer.Idempotent = true
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Return.Successes = true
	config.Producer.Transaction.ID = "shop"
	producer := must(sarama.NewSyncProducer(brokers, config))
	defer producer.Close()
	for number, outcome := range outcomes {
		check(producer.BeginTxn())
		text := sarama.StringEncoder(outcome)
		check(producer.SendMessages([]*sarama.ProducerMessage{{Topic: topic, Key: text, Value: text}}))
		offsets := map[string][]*sarama.PartitionOffsetMetadata{topic: {{Offset: int64(number)}}}
		check(producer.AddOffsetsToTxn(offsets, "g"))
		if outcome == "commit" {
			check(producer.CommitTxn())
		} else {
			check(producer.AbortTxn())
		}
	}
}

func saramaConsume(readsCommitted bool) {
	config := sarama.NewConfig()
	config.Consumer.Fetch.Default = fetchBytes
	if readsCommitted {
		config.Consumer.IsolationLevel = sarama.ReadCommitted
	}
	consumer := must(sarama.NewConsumer(brokers, config))
	for message := range must(consumer.ConsumePartition(topic, 0, 0)).Messages() {
		fmt.Println(message.Offset, string(message.Value))
	}
}

func kafkaGoConsume(readsCommitted bool) {
	config := kafka.ReaderConfig{
		Brokers: brokers, Topic: topic, MaxBytes: fetchBytes, MaxWait: time.Second, ErrorLogger: log.Default(),
	}
	if readsCommitted {
		config.IsolationLevel = kafka.ReadCommitted
	}
	reader := kafka.NewReader(config)
	for {
		message := must(reader.ReadMessage(ctx))
		fmt.Println(message.Offset, string(message.Value))
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Panic(err)
	}
}
