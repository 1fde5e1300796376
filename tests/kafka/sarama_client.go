// sarama as a client of tour.py.
package main

import (
	"context"
	"errors"
	"log"
	"os"
	"reflect"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/IBM/sarama"
	"github.com/xdg-go/scram"
)

const topic = "orders"
const wrongPassword = 3

var brokers = os.Args[1:2]

func main() {
	admin, err := sarama.NewClusterAdmin(brokers, newConfig())
	if errors.Is(err, sarama.ErrSASLAuthenticationFailed) {
		os.Exit(wrongPassword)
	}
	check(err)
	createTopics(admin)
	produceAndConsume(admin)
	deleteSpares(admin)
	check(admin.Close())
}

func createTopics(admin sarama.ClusterAdmin) {
	nodes, controller, err := admin.DescribeCluster()
	check(err)
	equal([]any{len(nodes), nodes[0].Addr(), nodes[0].ID()}, []any{1, brokers[0], controller})
	hour, twoHours := "3600000", "7200000"
	detail := &sarama.TopicDetail{NumPartitions: 1, ReplicationFactor: 1}
	detail.ConfigEntries = map[string]*string{"retention.ms": &hour}
	check(admin.CreateTopic(topic, detail, false))
	check(admin.CreateTopic("spare", detail, false))
	equal(errors.Is(admin.CreateTopic(topic, detail, false), sarama.ErrTopicAlreadyExists), true)
	check(admin.CreatePartitions(topic, 2, nil, false))
	equal(len(must(admin.DescribeTopics([]string{topic}))[0].Partitions), 2)
	equal(*must(admin.ListTopics())[topic].ConfigEntries["retention.ms"], hour)
	check(admin.IncrementalAlterConfig(sarama.TopicResource, topic, map[string]sarama.IncrementalAlterConfigsEntry{
		"retention.ms": {Operation: sarama.IncrementalAlterConfigsOperationSet, Value: &twoHours},
	}, false))
	resource := sarama.ConfigResource{Type: sarama.TopicResource, Name: topic, ConfigNames: []string{"retention.ms"}}
	equal(must(admin.DescribeConfig(resource))[0].Value, twoHours)
	equal(len(must(admin.DescribeLogDirs([]int32{controller}))[controller]), 1)
}

func produceAndConsume(admin sarama.ClusterAdmin) {
	consuming, stop := context.WithCancel(context.Background())
	var running sync.WaitGroup
	var members [2]member
	for index, version := range []sarama.KafkaVersion{sarama.DefaultVersion, sarama.MaxVersion} {
		config := newConfig()
		config.Version = version
		group := must(sarama.NewConsumerGroup(brokers, "billing", config))
		running.Go(func() {
			for consuming.Err() == nil {
				check(group.Consume(consuming, []string{topic}, &members[index]))
			}
			check(group.Close())
		})
	}
	until(func() any { return assignments(admin) }, [][]int32{{0}, {1}})
	produce()
	until(func() any { return commits(admin, "billing") }, map[int32]int64{0: 10, 1: 10})
	equal(errors.Is(admin.DeleteConsumerGroup("billing"), sarama.ErrNonEmptyGroup), true)
	stop()
	running.Wait()
	equal(members, [2]member{{consumed: 10}, {consumed: 10}})
}

// produce sends four records with each codec, and four plain ones.
func produce() {
	number := 0
	for codec := sarama.CompressionNone; codec <= sarama.CompressionZSTD; codec++ {
		config := newConfig()
		config.Producer.Compression = codec
		config.Producer.Partitioner = sarama.NewManualPartitioner
		config.Producer.Return.Successes = true
		config.Producer.Idempotent = true
		config.Producer.RequiredAcks = sarama.WaitForAll
		config.Net.MaxOpenRequests = 1
		producer := must(sarama.NewSyncProducer(brokers, config))
		for range 4 {
			text := sarama.ByteEncoder(strconv.Itoa(number))
			_, offset, err := producer.SendMessage(&sarama.ProducerMessage{
				Topic: topic, Partition: int32(number % 2), Key: text, Value: text,
				Headers: []sarama.RecordHeader{{Key: []byte("h"), Value: text}},
			})
			check(err)
			equal(offset, int64(number/2))
			number++
		}
		check(producer.Close())
	}
}

type member struct{ consumed int }

func (*member) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (*member) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (m *member) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for message := range claim.Messages() {
		text := []byte(strconv.Itoa(2*m.consumed + int(message.Partition)))
		equal([][]byte{message.Key, message.Value, message.Headers[0].Value}, [][]byte{text, text, text})
		m.consumed++
		session.MarkMessage(message, "")
	}
	return nil
}

func deleteSpares(admin sarama.ClusterAdmin) {
	commit := sarama.OffsetAndMetadata{Offset: 4, LeaderEpoch: -1}
	offsets := map[string]map[int32]sarama.OffsetAndMetadata{topic: {0: commit, 1: commit}}
	must(admin.AlterConsumerGroupOffsets("spare", offsets, nil))
	check(admin.DeleteConsumerGroupOffset("spare", topic, 1))
	equal(commits(admin, "spare"), map[int32]int64{0: 4})
	check(admin.DeleteConsumerGroup("spare"))
	equal(must(admin.ListConsumerGroups()), map[string]string{"billing": "consumer"})
	check(admin.DeleteRecords(topic, map[int32]int64{0: 3}))
	queries := map[string]map[int32]int64{topic: {0: sarama.OffsetOldest, 1: sarama.OffsetNewest}}
	found := must(admin.ListOffsets(queries, nil))[topic]
	equal([]int64{found[0].Offset, found[1].Offset}, []int64{3, 10})
	check(admin.DeleteTopic("spare"))
	_, isListed := must(admin.ListTopics())["spare"]
	equal(isListed, false)
}

func assignments(admin sarama.ClusterAdmin) (partitions [][]int32) {
	if group := must(admin.DescribeConsumerGroups([]string{"billing"}))[0]; group.State == "Stable" {
		for _, member := range group.Members {
			partitions = append(partitions, must(member.GetMemberAssignment()).Topics[topic])
		}
	}
	slices.SortFunc(partitions, slices.Compare)
	return partitions
}

func commits(admin sarama.ClusterAdmin, group string) map[int32]int64 {
	offsets := map[int32]int64{}
	for partition, block := range must(admin.ListConsumerGroupOffsets(group, nil)).Blocks[topic] {
		offsets[partition] = block.Offset
	}
	return offsets
}

func newConfig() *sarama.Config {
	config := sarama.NewConfig()
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	if len(os.Args) > 2 {
		sasl := &config.Net.SASL
		sasl.Enable, sasl.Mechanism = true, sarama.SASLMechanism(os.Args[2])
		sasl.User, sasl.Password = os.Args[3], os.Args[4]
		sasl.SCRAMClientGeneratorFunc = func() sarama.SCRAMClient { return &scramClient{} }
	}
	return config
}

// scramClient is needed because sarama leaves SCRAM's computations to its user.
type scramClient struct{ *scram.ClientConversation }

func (c *scramClient) Begin(user, password, authorizationID string) error {
	hash := scram.SHA256
	if os.Args[2] == sarama.SASLTypeSCRAMSHA512 {
		hash = scram.SHA512
	}
	c.ClientConversation = must(hash.NewClient(user, password, authorizationID)).NewConversation()
	return nil
}

func until(query func() any, expected any) {
	deadline := time.Now().Add(2 * time.Minute)
	for !reflect.DeepEqual(query(), expected) && time.Now().Before(deadline) {
		time.Sleep(50 * time.Millisecond)
	}
	equal(query(), expected)
}

func equal(found, expected any) {
	if !reflect.DeepEqual(found, expected) {
		log.Panicf("found %v, expected %v", found, expected)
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
