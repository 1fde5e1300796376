// The least that a broker with Plimsoll's files does for the loads of partitions.py. It shows what the machine allows.
//
//	bare_loops trickle RATE SECONDS  receives a message, writes and forces it, and answers a producer and a consumer
//	bare_loops partitions COUNT      creates the files of so many partitions, and then reads them as a start does
//
// It works in the current directory. The result is a JSON object.
package main

import (
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"syscall"
	"time"
	"unsafe"
)

const (
	messageBytes = 360
	// The partitions of one request are forced together.
	partitionsAtOnce = 1000
	// CLOCK_THREAD_CPUTIME_ID.
	threadClock = 3
)

// A partition's directories, and its files with their sizes.
var (
	directories = []string{"", "/log", "/groups"}
	files       = map[string]int{"/topic.toml": 300, "/watermark": 4145, "/log/0.log": 0}
)

func main() {
	runtime.LockOSThread()
	root, err := os.MkdirTemp(".", "bare-loop-")
	check(err)
	var measured map[string]float64
	switch arguments := os.Args[2:]; os.Args[1] {
	case "trickle":
		measured = trickle(root, number(arguments[0]), number(arguments[1]))
	case "partitions":
		measured = partitions(root, number(arguments[0]))
	default:
		log.Fatalf("%s is no action", os.Args[1])
	}
	check(os.RemoveAll(root))
	check(json.NewEncoder(os.Stdout).Encode(measured))
}

// trickle counts only the CPU time of the thread that stands for the broker. Its file is filled with zeros first.
func trickle(root string, rate, seconds int) map[string]float64 {
	count := rate * seconds
	file, err := os.Create(root + "/log")
	check(err)
	message := make([]byte, messageBytes)
	for range count {
		_, err = file.Write(message)
		check(err)
	}
	check(file.Sync())
	producer, fromProducer := socketPair()
	consumer, toConsumer := socketPair()
	go publish(producer, rate, count)
	go consume(consumer, count)
	begin, cpuBefore := time.Now(), threadSeconds()
	for index := range count {
		_, err = io.ReadFull(fromProducer, message)
		check(err)
		_, err = file.WriteAt(message, int64(index*messageBytes))
		check(err)
		check(syscall.Fdatasync(int(file.Fd())))
		for _, socket := range []*os.File{fromProducer, toConsumer} {
			_, err = socket.Write(message)
			check(err)
		}
		// The consumer's next fetch.
		_, err = io.ReadFull(toConsumer, message)
		check(err)
	}
	return map[string]float64{"cpu_percent": 100 * (threadSeconds() - cpuBefore) / time.Since(begin).Seconds()}
}

func publish(socket net.Conn, rate, count int) {
	message, ticks := make([]byte, messageBytes), time.Tick(time.Second/time.Duration(rate))
	for range count {
		<-ticks
		_, err := socket.Write(message)
		check(err)
		_, err = io.ReadFull(socket, message)
		check(err)
	}
}

func consume(socket net.Conn, count int) {
	message := make([]byte, messageBytes)
	for range count {
		_, err := io.ReadFull(socket, message)
		check(err)
		_, err = socket.Write(message)
		check(err)
	}
}

// socketPair returns the ends of a connection over loopback. The second one blocks in its system calls.
func socketPair() (net.Conn, *os.File) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check(err)
	client, err := net.Dial("tcp", listener.Addr().String())
	check(err)
	accepted, err := listener.Accept()
	check(err)
	server, err := accepted.(*net.TCPConn).File()
	check(err)
	check(syscall.SetNonblock(int(server.Fd()), false))
	return client, server
}

// partitions creates each under a temporary name, which it loses when all is forced.
func partitions(root string, count int) map[string]float64 {
	name := func(index int) string { return fmt.Sprintf("%s/partition-%d", root, index) }
	forceAll(root)
	begin := time.Now()
	for first := 0; first < count; first += partitionsAtOnce {
		end := min(count, first+partitionsAtOnce)
		for index := first; index < end; index++ {
			create(name(index) + ".tmp")
		}
		forceAll(root)
		for index := first; index < end; index++ {
			check(syscall.Rename(name(index)+".tmp", name(index)))
		}
		forceAll(root)
	}
	created, buffer := time.Now(), make([]byte, 8<<10)
	for index := range count {
		read(name(index), buffer)
	}
	createSeconds := created.Sub(begin).Seconds()
	return map[string]float64{"create_seconds": createSeconds, "read_seconds": time.Since(created).Seconds()}
}

func create(partition string) {
	for _, directory := range directories {
		check(syscall.Mkdir(partition+directory, 0o700))
	}
	for name, size := range files {
		fd, err := syscall.Open(partition+name, syscall.O_CREAT|syscall.O_WRONLY, 0o600)
		check(err)
		if size > 0 {
			_, err = syscall.Write(fd, make([]byte, size))
			check(err)
		}
		check(syscall.Close(fd))
	}
}

func read(partition string, buffer []byte) {
	for _, directory := range directories {
		fd, err := syscall.Open(partition+directory, syscall.O_DIRECTORY, 0)
		check(err)
		for filled := 1; filled > 0; {
			filled, err = syscall.ReadDirent(fd, buffer)
			check(err)
		}
		check(syscall.Close(fd))
	}
	for name := range files {
		fd, err := syscall.Open(partition+name, syscall.O_RDWR, 0)
		check(err)
		_, err = syscall.Read(fd, buffer)
		check(err)
		check(syscall.Close(fd))
	}
}

// Go's library has no syncfs.
func forceAll(root string) {
	check(exec.Command("sync", "--file-system", root).Run())
}

func threadSeconds() float64 {
	var spec syscall.Timespec
	_, _, errno := syscall.Syscall(syscall.SYS_CLOCK_GETTIME, threadClock, uintptr(unsafe.Pointer(&spec)), 0)
	if errno != 0 {
		log.Fatalf("the thread's clock can't be read: %v", errno)
	}
	return time.Duration(spec.Nano()).Seconds()
}

func number(text string) int {
	value, err := strconv.Atoi(text)
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
