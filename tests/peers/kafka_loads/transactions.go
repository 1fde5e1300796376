// Commits transactions of ten records on three partitions, and checks that a consumer gets all records.
// The arguments are the broker's address, a new topic, the number of producers, and seconds.
// It prints the number of commits, the seconds that they took, and p50 and p99 of a transaction in milliseconds.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const partitions, recordsEach, recordBytes = 3, 10, 128

var address, topic = os.Args[1], os.Args[2]

func main() {
	producers, err := strconv.Atoi(os.Args[3])
	check(err)
	length, err := time.ParseDuration(os.Args[4] + "s")
	check(err)
	createTopic()
	var clients []*kgo.Client
	for number := range producers {
		client := connect(kgo.TransactionalID(fmt.Sprintf("%s-%d", topic, number)),
			// By default it would wait up to 5 s for new metadata when Kafka answers CONCURRENT_TRANSACTIONS.
			kgo.MetadataMinAge(10*time.Millisecond),
			kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression()))
		defer client.Close()
		// The first one also finds the coordinator, and gets a producer id.
		transact(client)
		clients = append(clients, client)
	}

	times := make([][]time.Duration, producers)
	begin := time.Now()
	var running sync.WaitGroup
	for number, client := range clients {
		running.Go(func() {
			for time.Since(begin) < length {
				times[number] = append(times[number], transact(client))
			}
		})
	}
	running.Wait()
	elapsed := time.Since(begin)

	all := slices.Concat(times...)
	slices.Sort(all)
	consume((producers + len(all)) * recordsEach)
	fmt.Println(len(all), elapsed.Seconds(), all[len(all)/2].Seconds()*1000, all[len(all)*99/100].Seconds()*1000)
}

func transact(client *kgo.Client) time.Duration {
	begin := time.Now()
	check(client.BeginTransaction())
	for number := range int32(recordsEach) {
		record := &kgo.Record{Topic: topic, Partition: number % partitions, Value: make([]byte, recordBytes)}
		client.Produce(context.Background(), record, func(_ *kgo.Record, err error) { check(err) })
	}
	check(client.Flush(context.Background()))
	check(client.EndTransaction(context.Background(), kgo.TryCommit))
	return time.Since(begin)
}

func createTopic() {
	client := connect()
	defer client.Close()
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics = []kmsg.CreateTopicsRequestTopic{{Topic: topic, NumPartitions: partitions, ReplicationFactor: 1}}
	response, err := request.RequestWith(context.Background(), client)
	check(err)
	check(kerr.ErrorForCode(response.Topics[0].ErrorCode))
}

func consume(expected int) {
	client := connect(kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	defer client.Close()
	waiting, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	found := 0
	for found < expected && waiting.Err() == nil {
		found += client.PollFetches(waiting).NumRecords()
	}
	if found != expected {
		log.Fatalf("%d records were committed, and %d consumed", expected, found)
	}
}

func connect(options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(address))...)
	check(err)
	return client
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
