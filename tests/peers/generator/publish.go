// Producers: one loop for all protocols.

package main

import (
	"fmt"
	"strings"
	"sync/atomic"
	"time"
)

// A connection in one protocol.
type producer interface {
	create(topic string)
	// How many messages the topic has.
	stored(topic string) int
	// Sends a message that is answered after its force. `slot` tells the messages in flight apart.
	send(topic, value string, slot int)
	// Waits for a reply, and returns the slot of its message.
	receive() int
}

func connect() producer {
	switch *protocol {
	case "line":
		return &lineProducer{connection: dial()}
	case "nats":
		return connectToNats()
	}
	fail("to publish, give -protocol line or nats")
	return nil
}

func topicNames() []string {
	names := make([]string, *topics)
	for index := range names {
		names[index] = fmt.Sprintf("t%d", index)
	}
	return names
}

// Creates the topics, each with one message: a server may prepare a topic's file only then.
func create() result {
	producer := connect()
	for _, topic := range topicNames() {
		producer.create(topic)
		producer.send(topic, "first", 0)
		producer.receive()
	}
	return result{}
}

// Publishes to the topics in turn, and checks that they have grown by as many messages as were answered.
func publish() (measured result) {
	names, value := topicNames(), strings.Repeat("x", *size)
	producers := make([]producer, *connections)
	for index := range producers {
		producers[index] = connect()
	}
	stored := func() (sum int) {
		for _, topic := range names {
			sum += producers[0].stored(topic)
		}
		return sum
	}
	before, end := stored(), time.Now().Add(*duration)
	var turn atomic.Uint64
	measured.measure(func(index int) (latencies []time.Duration) {
		producer, sent, waiting := producers[index], make([]time.Time, *inFlight), 0
		send := func(slot int, now time.Time) {
			producer.send(names[turn.Add(1)%uint64(len(names))], value, slot)
			sent[slot] = now
			waiting++
		}
		for slot := range sent {
			send(slot, time.Now())
		}
		for ; waiting > 0; waiting-- {
			slot := producer.receive()
			now := time.Now()
			latencies = append(latencies, now.Sub(sent[slot]))
			if now.Before(end) {
				send(slot, now)
			}
		}
		return latencies
	})
	if grown := stored() - before; grown != len(measured.latencies) {
		fail("%d messages were answered, but %d were stored", len(measured.latencies), grown)
	}
	return measured
}
