// franz-go, sarama and kafka-go as clients of pair.py. The first argument names the library.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/IBM/sarama"
	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kgo"
)

var brokers, topic = strings.Split(os.Args[2], ","), os.Args[3]
var ctx = context.Background()

func main() {
	libraries := map[string]func() sender{"franz-go": franz, "sarama": withSarama, "kafka-go": kafkaGo}
	send := libraries[os.Args[1]]()
	for number := 0; ; number++ {
		if err := send([]byte(strconv.Itoa(number))); err != nil {
			fmt.Println("refused", number, err)
		} else {
			fmt.Println("acknowledged", number)
		}
		time.Sleep(100 * time.Millisecond)
	}
}

type sender func(value []byte) error

func franz() sender {
	options := []kgo.Opt{kgo.SeedBrokers(brokers...), kgo.WithLogger(kgo.BasicLogger(os.Stderr, kgo.LogLevelInfo, nil))}
	producer := must(kgo.NewClient(options...))
	consumer := must(kgo.NewClient(append(options, kgo.ConsumerGroup(topic), kgo.ConsumeTopics(topic))...))
	go func() {
		for {
			fetches := consumer.PollFetches(ctx)
			fetches.EachError(func(_ string, _ int32, err error) { log.Println(err) })
			fetches.EachRecord(func(record *kgo.Record) { fmt.Println("consumed", string(record.Value)) })
		}
	}()
	return func(value []byte) error {
		return producer.ProduceSync(ctx, &kgo.Record{Topic: topic, Key: value, Value: value}).FirstErr()
	}
}

func withSarama() sender {
	sarama.Logger = log.Default()
	config := sarama.NewConfig()
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	config.Producer.RequiredAcks = sarama.WaitForAll
	// A SyncProducer demands it.
	config.Producer.Return.Successes = true
	producer := must(sarama.NewSyncProducer(brokers, config))
	group := must(sarama.NewConsumerGroup(brokers, topic, config))
	go func() {
		for {
			if err := group.Consume(ctx, []string{topic}, member{}); err != nil {
				log.Println(err)
				time.Sleep(100 * time.Millisecond)
			}
		}
	}()
	return func(value []byte) error {
		text := sarama.ByteEncoder(value)
		_, _, err := producer.SendMessage(&sarama.ProducerMessage{Topic: topic, Key: text, Value: text})
		return err
	}
}

type member struct{}

func (member) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (member) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (member) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for message := range claim.Messages() {
		fmt.Println("consumed", string(message.Value))
		session.MarkMessage(message, "")
	}
	return nil
}

func kafkaGo() sender {
	logger := log.Default()
	writer := &kafka.Writer{Addr: kafka.TCP(brokers...), Topic: topic, RequiredAcks: kafka.RequireAll, ErrorLogger: logger}
	reader := kafka.NewReader(kafka.ReaderConfig{Brokers: brokers, Topic: topic, GroupID: topic, ErrorLogger: logger})
	go func() {
		for {
			// ReadMessage would drop a message whose commit fails.
			message, err := reader.FetchMessage(ctx)
			if err == nil {
				fmt.Println("consumed", string(message.Value))
				err = reader.CommitMessages(ctx, message)
			}
			if err != nil {
				log.Println(err)
			}
		}
	}()
	return func(value []byte) error { return writer.WriteMessages(ctx, kafka.Message{Key: value, Value: value}) }
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Panic(err)
	}
	return value
}
