// franz-go as a client of share_consumer.py. It has no modes: a poll accepts what was not acknowledged.
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

var (
	statuses = map[string]kgo.AckStatus{
		"accept": kgo.AckAccept, "release": kgo.AckRelease, "reject": kgo.AckReject, "renew": kgo.AckRenew,
	}
	// By partition and offset.
	polled = map[string]*kgo.Record{}
	// The answers to acknowledgements since the last commit.
	results     kgo.ShareAckResults
	resultsLock sync.Mutex
)

func main() {
	client, err := kgo.NewClient(kgo.SeedBrokers(os.Args[1]), kgo.ShareGroup(os.Args[2]), kgo.ConsumeTopics(os.Args[3]),
		kgo.WithLogger(kgo.BasicLogger(os.Stderr, kgo.LogLevelWarn, nil)), kgo.FetchMaxWait(500*time.Millisecond),
		// Otherwise it fetches ahead, and holds jobs that the test has not asked for.
		kgo.ShareMaxRecordsStrict(),
		kgo.ShareAckCallback(func(_ *kgo.Client, more kgo.ShareAckResults) {
			resultsLock.Lock()
			defer resultsLock.Unlock()
			results = append(results, more...)
		}))
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		if reply, err := call(client, input.Text()); err != nil {
			fmt.Printf("error\t%q\n", err)
		} else {
			fmt.Println("ok" + reply)
		}
	}
}

func call(client *kgo.Client, line string) (string, error) {
	switch verb, position, _ := strings.Cut(line, " "); verb {
	case "poll":
		return poll(client)
	case "commit":
		return commit(client)
	default:
		polled[position].Ack(statuses[verb])
		return "", nil
	}
}

func poll(client *kgo.Client) (reply string, err error) {
	waiting, cancel := context.WithTimeout(context.Background(), 200*time.Millisecond)
	defer cancel()
	fetches := client.PollFetches(waiting)
	for _, record := range fetches.Records() {
		position := fmt.Sprint(record.Partition, record.Offset)
		polled[position] = record
		reply += fmt.Sprintf("\t%s %d %s", position, record.DeliveryCount(), record.Value)
	}
	if reply == "" && !errors.Is(fetches.Err(), context.DeadlineExceeded) {
		err = fetches.Err()
	}
	return reply, err
}

func commit(client *kgo.Client) (reply string, err error) {
	err = client.FlushAcks(context.Background())
	resultsLock.Lock()
	defer resultsLock.Unlock()
	for _, result := range results {
		reply += fmt.Sprintf("\t%d", result.Partition)
		err = errors.Join(err, result.Err)
	}
	results = nil
	return reply, err
}
