// The actions of batches.go that latency.py needs: a small publish at a fixed rate, and bulk work beside it.
//
//	batches steady ADDRESS TOPIC RATE              publishes with acks=all until its input ends
//	batches steady-bare RATE                       the same to a loop that only receives, writes, forces and replies
//	batches flood ADDRESS TOPIC FILE CODEC SECONDS sends the lines of the file again and again
//	batches connect ADDRESS CLIENTS                so many clients connect at once, and each sends one request
//	batches create ADDRESS TOPIC [CONFIG=VALUE]...
//	batches delete ADDRESS TOPIC
package main

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"runtime"
	"runtime/debug"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The bare loop writes into space that it has written before, as the broker does.
const bareFileBytes = 4 << 20

// Kafka serves one request of a connection at a time. With a single one, the figures would only show that queue.
const steadyConnections = 20

type publisher struct {
	broker *connection
	batch  kmsg.RecordBatch
	sentAt chan time.Time
}

func newPublisher(broker *connection, producer kmsg.InitProducerIDResponse) publisher {
	batch := newBatch(producer.ProducerID, producer.ProducerEpoch)
	addRecord(&batch, bytes.Repeat([]byte("0"), firstBytes))
	return publisher{broker: broker, batch: batch, sentAt: make(chan time.Time, 1<<16)}
}

// runLatencyAction returns false if it does not know the action.
func runLatencyAction(action string, arguments []string) bool {
	switch action {
	case "steady":
		var publishers []publisher
		for range steadyConnections {
			broker := dial(arguments[0])
			publishers = append(publishers, newPublisher(broker, broker.newProducer()))
		}
		steady(publishers, arguments[1], number(arguments[2]))
	case "steady-bare":
		steady([]publisher{newPublisher(bareBroker(), kmsg.InitProducerIDResponse{})}, "bare", number(arguments[0]))
	case "flood":
		flood(dial(arguments[0]), arguments[1], arguments[2], arguments[3], number(arguments[4]))
	case "connect":
		connectAtOnce(arguments[0], number(arguments[1]))
	case "create":
		createTopic(dial(arguments[0]), arguments[1], arguments[2:])
	case "delete":
		deleteTopic(dial(arguments[0]), arguments[1])
	default:
		return false
	}
	return true
}

// steady prints a line when it begins, and at the end the microseconds that each publish has taken. It never waits for
// a response before it sends, so a broker that stalls delays all the messages of that time, and not only one.
func steady(publishers []publisher, topic string, rate int) {
	debug.SetGCPercent(-1)
	var hasEnded atomic.Bool
	go func() {
		_, err := io.Copy(io.Discard, os.Stdin)
		check(err)
		hasEnded.Store(true)
	}()
	var receivers sync.WaitGroup
	var lock sync.Mutex
	var microseconds []int64
	for _, each := range publishers {
		receivers.Add(1)
		go func() {
			defer receivers.Done()
			for sent := range each.sentAt {
				each.broker.expectProduced()
				took := time.Since(sent)
				lock.Lock()
				microseconds = append(microseconds, took.Microseconds())
				if len(microseconds) == len(publishers) {
					fmt.Println("publishing")
				}
				lock.Unlock()
			}
		}()
	}
	for count, due := 0, time.Now(); !hasEnded.Load(); count++ {
		next := &publishers[count%len(publishers)]
		request := produceRequest(topic, 0, seal(next.batch, "none"))
		next.batch.FirstSequence++
		due = due.Add(time.Second / time.Duration(rate))
		time.Sleep(time.Until(due))
		next.sentAt <- time.Now()
		next.broker.send(request)
	}
	for _, each := range publishers {
		close(each.sentAt)
	}
	receivers.Wait()
	// The first ones are from before the bulk work.
	check(json.NewEncoder(os.Stdout).Encode(microseconds[len(publishers):]))
}

func (broker *connection) expectProduced() {
	response := kmsg.ProduceResponse{Version: 7}
	broker.receive(&response)
	check(kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode))
}

// bareBroker returns a connection to a thread that forces what has come, and answers each request in it.
func bareBroker() *connection {
	file, err := os.CreateTemp(".", "bare-loop-")
	check(err)
	check(os.Remove(file.Name()))
	for range bareFileBytes / 4096 {
		_, err = file.Write(make([]byte, 4096))
		check(err)
	}
	check(file.Sync())
	client, server := socketPair()
	// Its reads block in the kernel, without Go's scheduler in between.
	socket, err := server.(*net.TCPConn).File()
	check(err)
	check(syscall.SetNonblock(int(socket.Fd()), false))
	topics := []kmsg.ProduceResponseTopic{{Partitions: make([]kmsg.ProduceResponseTopicPartition, 1)}}
	response := (&kmsg.ProduceResponse{Version: 7, Topics: topics}).AppendTo(make([]byte, 8))
	binary.BigEndian.PutUint32(response, uint32(len(response)-4))
	go func() {
		runtime.LockOSThread()
		buffer, received, answered, requestBytes := make([]byte, 64<<10), 0, 0, 0
		for {
			length, err := socket.Read(buffer)
			check(err)
			if received == 0 {
				// All requests have the same size.
				requestBytes = 4 + int(binary.BigEndian.Uint32(buffer))
			}
			_, err = file.WriteAt(buffer[:length], int64(received%(bareFileBytes-len(buffer))))
			check(err)
			check(syscall.Fdatasync(int(file.Fd())))
			received += length
			_, err = socket.Write(bytes.Repeat(response, received/requestBytes-answered))
			check(err)
			answered = received / requestBytes
		}
	}()
	return &connection{socket: client, buffer: make([]byte, len(response))}
}

func flood(broker *connection, topic, file, codec string, seconds int) {
	var requests [][]byte
	// A producer without an id may repeat its batches.
	for _, batch := range buildBatches(file, codec, -1, -1) {
		requests = append(requests, produceRequest(topic, 0, batch))
	}
	unanswered := make(chan struct{}, inFlight-1)
	go func() {
		defer close(unanswered)
		for sent, begin := 0, time.Now(); time.Since(begin).Seconds() < float64(seconds); sent++ {
			unanswered <- struct{}{}
			broker.send(requests[sent%len(requests)])
		}
	}()
	for range unanswered {
		broker.expectProduced()
	}
}

func connectAtOnce(address string, clients int) {
	var connected sync.WaitGroup
	for range clients {
		connected.Add(1)
		go func() {
			defer connected.Done()
			broker := &connection{socket: openSocket(address), buffer: make([]byte, 4096)}
			broker.send(encode(&kmsg.ApiVersionsRequest{}))
			broker.receive(&kmsg.ApiVersionsResponse{})
		}()
	}
	connected.Wait()
}

func createTopic(broker *connection, name string, configs []string) {
	topic := kmsg.CreateTopicsRequestTopic{Topic: name, NumPartitions: 1, ReplicationFactor: 1}
	for _, config := range configs {
		key, value, _ := strings.Cut(config, "=")
		topic.Configs = append(topic.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: key, Value: &value})
	}
	topics := []kmsg.CreateTopicsRequestTopic{topic}
	broker.send(encode(&kmsg.CreateTopicsRequest{Version: 4, TimeoutMillis: 60_000, Topics: topics}))
	response := kmsg.CreateTopicsResponse{Version: 4}
	broker.receive(&response)
	check(kerr.ErrorForCode(response.Topics[0].ErrorCode))
	broker.awaitLeader(name, 0)
}

func deleteTopic(broker *connection, name string) {
	broker.send(encode(&kmsg.DeleteTopicsRequest{Version: 3, TimeoutMillis: 60_000, TopicNames: []string{name}}))
	response := kmsg.DeleteTopicsResponse{Version: 3}
	broker.receive(&response)
	check(kerr.ErrorForCode(response.Topics[0].ErrorCode))
}
