// franz-go as a client of group.py.
package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"log"
	"os"
	"strconv"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

var topic = os.Args[2]

func main() {
	sending, stopSending := context.WithCancel(context.Background())
	consuming, stopConsuming := context.WithCancel(context.Background())
	var all sync.WaitGroup
	all.Go(func() { produce(sending) })
	for member := range 3 {
		all.Go(func() { consume(consuming, member) })
	}
	input := bufio.NewReader(os.Stdin)
	input.ReadString('\n')
	stopSending()
	io.Copy(io.Discard, input)
	stopConsuming()
	all.Wait()
}

func produce(sending context.Context) {
	client := connect()
	defer client.Close()
	for number := 0; sending.Err() == nil; number++ {
		text := []byte(strconv.Itoa(number))
		client.Produce(context.Background(), &kgo.Record{Topic: topic, Key: text, Value: text}, func(record *kgo.Record, err error) {
			if err != nil {
				fmt.Println("refused", number, err)
			} else {
				fmt.Println("acknowledged", record.Partition, record.Offset, number)
			}
		})
		time.Sleep(2 * time.Millisecond)
	}
	client.Flush(context.Background())
	fmt.Println("flushed")
}

func consume(consuming context.Context, member int) {
	protocol := kgo.HeartbeatInterval(300 * time.Millisecond)
	if os.Args[3] == "consumer" {
		protocol = kgo.ServerSideBalancer()
	}
	client := connect(kgo.ConsumerGroup(topic), kgo.ConsumeTopics(topic), kgo.DisableAutoCommit(),
		kgo.BlockRebalanceOnPoll(), protocol)
	defer client.Close()
	for consuming.Err() == nil {
		poll, cancel := context.WithTimeout(consuming, 100*time.Millisecond)
		fetches := client.PollFetches(poll)
		cancel()
		fetches.EachRecord(func(record *kgo.Record) {
			fmt.Println("consumed", member, record.Partition, record.Offset, string(record.Value))
		})
		var records []*kgo.Record
		for partition, next := range client.UncommittedOffsets()[topic] {
			records = append(records, &kgo.Record{Topic: topic, Partition: partition, Offset: next.Offset - 1, LeaderEpoch: next.Epoch})
		}
		if err := client.CommitRecords(consuming, records...); err != nil {
			log.Println(err)
		} else {
			for _, record := range records {
				fmt.Println("committed", member, record.Partition, record.Offset+1)
			}
		}
		client.AllowRebalance()
	}
}

func connect(options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(os.Args[1]), kgo.WithLogger(kgo.BasicLogger(os.Stderr, kgo.LogLevelWarn, nil)))...)
	if err != nil {
		log.Fatal(err)
	}
	return client
}
