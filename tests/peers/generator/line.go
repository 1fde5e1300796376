// Plimsoll's line protocol.

package main

import (
	"bytes"
	"fmt"
)

type lineProducer struct {
	connection
	// The messages in flight. Replies come in this order.
	slots []int
}

func (p *lineProducer) create(topic string) {
	fmt.Fprintf(p.out, "CREATE @%s\n", topic)
	p.expect("CREATED ")
}

func (p *lineProducer) stored(topic string) int {
	fmt.Fprintf(p.out, "STATUS @%s\n", topic)
	_, rest, _ := bytes.Cut(p.expect("STATUS "), []byte(" durable="))
	durable, _, _ := bytes.Cut(rest, []byte(" "))
	return number(durable)
}

func (p *lineProducer) send(topic, value string, slot int) {
	fmt.Fprintf(p.out, "PUBN @%s DURABLE %d\n%s\n", topic, len(value), value)
	p.slots = append(p.slots, slot)
}

func (p *lineProducer) receive() int {
	p.expect("OK ")
	slot := p.slots[0]
	p.slots = p.slots[1:]
	return slot
}
