// The protocol of NATS, and the requests of JetStream in it. A topic is a stream with one subject of the same name.

package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
)

type natsProducer struct {
	connection
	// Replies come to this subject, followed by the slot. Different streams answer in any order.
	inbox string
}

var inboxes int

func connectToNats() producer {
	inboxes++
	p := &natsProducer{dial(), fmt.Sprintf("_INBOX.%d-%d", os.Getpid(), inboxes)}
	p.expect("INFO ")
	fmt.Fprintf(p.out, "CONNECT {\"verbose\":false}\r\nSUB %s.* 1\r\nPING\r\n", p.inbox)
	p.expect("PONG")
	return p
}

func (p *natsProducer) create(topic string) {
	p.send("$JS.API.STREAM.CREATE."+topic, fmt.Sprintf(`{"name":%q,"subjects":[%q],"storage":"file"}`, topic, topic), 0)
	p.reply()
}

func (p *natsProducer) stored(topic string) int {
	p.send("$JS.API.STREAM.INFO."+topic, "", 0)
	var info struct{ State struct{ Messages int } }
	_, body := p.reply()
	check(json.Unmarshal(body, &info))
	return info.State.Messages
}

func (p *natsProducer) send(subject, value string, slot int) {
	fmt.Fprintf(p.out, "PUB %s %s.%d %d\r\n%s\r\n", subject, p.inbox, slot, len(value), value)
}

func (p *natsProducer) receive() int {
	slot, _ := p.reply()
	return slot
}

func (p *natsProducer) reply() (slot int, body []byte) {
	for {
		switch verb, rest, _ := bytes.Cut(p.line(), []byte(" ")); string(verb) {
		case "MSG":
			subject, _, _ := bytes.Cut(rest, []byte(" "))
			slot = number(subject[len(p.inbox)+1:])
			// JetStream answers with one line of JSON.
			if body = p.line(); bytes.Contains(body, []byte(`"error"`)) {
				fail("JetStream answered %s", body)
			}
			return slot, body
		case "PING":
			fmt.Fprint(p.out, "PONG\r\n")
		case "INFO":
		default:
			fail("NATS sent %s %s", verb, rest)
		}
	}
}
