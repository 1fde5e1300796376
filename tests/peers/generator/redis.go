// The protocol of Redis, RESP2.

package main

import (
	"fmt"
	"io"
)

// A reply: a text or a number, or an array.
type value struct {
	text  string
	items []value
}

func (c connection) command(words ...string) {
	fmt.Fprintf(c.out, "*%d\r\n", len(words))
	for _, word := range words {
		fmt.Fprintf(c.out, "$%d\r\n%s\r\n", len(word), word)
	}
}

func (c connection) value() (reply value) {
	line := c.line()
	switch line[0] {
	case '+', ':':
		reply.text = string(line[1:])
	case '$':
		text := make([]byte, number(line[1:])+2)
		_, err := io.ReadFull(c.in, text)
		check(err)
		reply.text = string(text[:len(text)-2])
	case '*':
		for count := number(line[1:]); count > 0; count-- {
			reply.items = append(reply.items, c.value())
		}
	default:
		fail("the server answered %q", line)
	}
	return reply
}
