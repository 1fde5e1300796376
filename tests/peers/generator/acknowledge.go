// Consumers that acknowledge one message at a time, in the protocol of Redis. Each connection has a group of its own, on one topic.
// With -protocol xack these are consumer groups of Redis, and with ack ordered groups of Plimsoll.

package main

import (
	"strconv"
	"strings"
	"time"
)

const (
	stream = "t000000000000"
	// How many messages the stream has. If the groups reach its end, the measurement ends early.
	messages = 50_000
	// How many a group takes at once: less than Plimsoll lets a client reserve.
	atOnce = 1000
)

// Fills the stream, which must exist, and creates the groups.
func fill() result {
	c, value := dial(), strings.Repeat("x", *size)
	for sent := 0; sent < messages; sent += atOnce {
		for count := 0; count < atOnce; count++ {
			c.command("XADD", stream, "*", "f", value)
		}
		for count := 0; count < atOnce; count++ {
			c.value()
		}
	}
	for index := 0; index < *connections; index++ {
		if *protocol == "xack" {
			c.command("XGROUP", "CREATE", stream, group(index), "0")
			c.value()
		}
	}
	return result{}
}

// Only the acknowledgements are timed: the groups take their next messages together, while the clock stands.
func acknowledge() (measured result) {
	all, ids := make([]connection, *connections), make([][]string, *connections)
	for index := range all {
		all[index] = dial()
	}
	for measured.elapsed < *duration {
		for index, c := range all {
			if ids[index] = c.take(group(index)); len(ids[index]) == 0 {
				return measured
			}
		}
		end := time.Now().Add(*duration - measured.elapsed)
		measured.measure(func(index int) (latencies []time.Duration) {
			for _, id := range ids[index] {
				sent := time.Now()
				if sent.After(end) {
					break
				}
				all[index].acknowledge(group(index), id)
				latencies = append(latencies, time.Since(sent))
			}
			return latencies
		})
	}
	return measured
}

func group(index int) string {
	return "g" + strconv.Itoa(index)
}

// Returns the ids or offsets of the next messages of a group.
func (c connection) take(group string) (ids []string) {
	if *protocol == "ack" {
		c.command("FETCH", "@"+stream, group, strconv.Itoa(atOnce), "0")
		for _, entry := range c.value().items {
			ids = append(ids, entry.items[1].text)
		}
		return ids
	}
	c.command("XREADGROUP", "GROUP", group, "consumer", "COUNT", strconv.Itoa(atOnce), "STREAMS", stream, ">")
	for _, stream := range c.value().items {
		for _, entry := range stream.items[1].items {
			ids = append(ids, entry.items[0].text)
		}
	}
	return ids
}

// An acknowledgement that changes nothing needs no force, so the reply must show the change.
func (c connection) acknowledge(group, id string) {
	expected := 1
	if *protocol == "ack" {
		c.command("ACK", "@"+stream, group, id)
		expected = number([]byte(id)) + 1
	} else {
		c.command("XACK", stream, group, id)
	}
	if reply := number(c.expect(":")); reply != expected {
		fail("the acknowledgement of %s was answered %d, not %d", id, reply, expected)
	}
}
