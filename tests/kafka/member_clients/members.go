// franz-go as a client of members.py.
package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	leave := map[string]context.CancelFunc{}
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		words := strings.Fields(input.Text())
		name := words[1]
		if words[0] == "leave" {
			leave[name]()
			continue
		}
		staying, cancel := context.WithCancel(context.Background())
		leave[name] = cancel
		go func() {
			if err := run(staying, name, words[2:]); err != nil {
				fmt.Println("failed", name, err)
			} else {
				fmt.Println("left", name)
			}
		}()
	}
}

func run(staying context.Context, name string, pairs []string) error {
	// A session leaves out some calls of OnPartitionsRevoked, so its member can't tell what it owns.
	if strings.Contains(strings.Join(pairs, " "), "transactional.id=") {
		session, err := kgo.NewGroupTransactSession(options(name, pairs)...)
		if err != nil {
			return err
		}
		return consume(staying, name, session, func(records []*kgo.Record) error { return transact(session, records) })
	}
	client, err := kgo.NewClient(append(options(name, pairs),
		kgo.OnPartitionsAssigned(tell("assigned "+name, 0)),
		kgo.OnPartitionsRevoked(tell("revoked "+name, 500*time.Millisecond)),
		kgo.OnPartitionsLost(tell("lost "+name, 0)))...)
	if err != nil {
		return err
	}
	return consume(staying, name, client, func(records []*kgo.Record) error {
		return client.CommitRecords(context.Background(), records...)
	})
}

type consumer interface {
	PollFetches(context.Context) kgo.Fetches
	Close()
}

func consume(staying context.Context, name string, member consumer, commit func([]*kgo.Record) error) error {
	defer member.Close()
	for {
		fetches := member.PollFetches(staying)
		if staying.Err() != nil {
			return nil
		}
		if err := fetches.Err(); err != nil {
			return err
		}
		for _, record := range fetches.Records() {
			fmt.Printf("consumed %s %s#%d %s\n", name, record.Topic, record.Partition, record.Value)
		}
		if err := commit(fetches.Records()); err != nil {
			return err
		}
	}
}

func transact(session *kgo.GroupTransactSession, records []*kgo.Record) error {
	always := context.Background()
	if err := session.Begin(); err != nil {
		return err
	}
	for _, record := range records {
		session.Produce(always, &kgo.Record{Topic: "copies", Value: record.Value}, nil)
	}
	_, err := session.End(always, kgo.TryCommit)
	return err
}

func options(name string, pairs []string) []kgo.Opt {
	all := []kgo.Opt{
		kgo.SeedBrokers(os.Args[1]), kgo.ConsumerGroup("g"), kgo.ClientID(name), kgo.DisableAutoCommit(),
		kgo.WithLogger(kgo.BasicLogger(os.Stderr, kgo.LogLevelWarn, nil)), kgo.FetchMaxWait(500 * time.Millisecond),
	}
	for _, pair := range pairs {
		switch key, value, _ := strings.Cut(pair, "="); {
		case pair == "group.protocol=consumer":
			all = append(all, kgo.ServerSideBalancer())
		case pair == "group.remote.assignor=range":
			all = append(all, kgo.Balancers(kgo.RangeBalancer()))
		case key == "group.instance.id":
			all = append(all, kgo.InstanceID(value))
		case key == "transactional.id":
			all = append(all, kgo.TransactionalID(value))
		case key == "subscription" && value[0] == '^':
			all = append(all, kgo.ConsumeTopics(value), kgo.ConsumeRegex())
		case key == "subscription":
			all = append(all, kgo.ConsumeTopics(value))
		}
	}
	return all
}

func tell(event string, pause time.Duration) func(context.Context, *kgo.Client, map[string][]int32) {
	return func(_ context.Context, _ *kgo.Client, topics map[string][]int32) {
		if len(topics) == 0 {
			return
		}
		time.Sleep(pause)
		line := event
		for topic, partitions := range topics {
			for _, partition := range partitions {
				line += fmt.Sprintf(" %s#%d", topic, partition)
			}
		}
		fmt.Println(line)
	}
}
