// A connection to a server whose replies are made of lines. Any failure ends the program.

package main

import (
	"bufio"
	"bytes"
	"fmt"
	"net"
	"strconv"
	"time"
)

// How long a connection may live beyond the measurement. A server that hangs must not hang the script.
const patience = 5 * time.Minute

type connection struct {
	in  *bufio.Reader
	out *bufio.Writer
}

func dial() connection {
	socket, err := net.Dial("tcp", fmt.Sprintf("127.0.0.1:%d", *port))
	check(err)
	check(socket.SetDeadline(time.Now().Add(*duration + patience)))
	return connection{bufio.NewReaderSize(socket, 64<<10), bufio.NewWriterSize(socket, 64<<10)}
}

// The next line, without its end. It is valid until the next read.
func (c connection) line() []byte {
	// Requests are sent only before a wait. So those that follow replies which came together go together too.
	if received, _ := c.in.Peek(c.in.Buffered()); bytes.IndexByte(received, '\n') < 0 {
		check(c.out.Flush())
	}
	line, err := c.in.ReadSlice('\n')
	check(err)
	return bytes.TrimRight(line, "\r\n")
}

// The next line, which must begin with `start`. Returns the rest.
func (c connection) expect(start string) []byte {
	line := c.line()
	if !bytes.HasPrefix(line, []byte(start)) {
		fail("expected %q, got %q", start, line)
	}
	return line[len(start):]
}

func number(text []byte) int {
	value, err := strconv.Atoi(string(text))
	check(err)
	return value
}
