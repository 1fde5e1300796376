// Sends or fetches batches on one connection, and costs next to nothing meanwhile: all requests are built before the
// clock starts, and of a response only the headers of its batches are read.
//
//	batches produce ADDRESS TOPIC PID FILE CODEC   sends each line of the file as a record, with acks=all
//	batches first ADDRESS PID PARTITIONS TOPIC...  sends one record to each partition, in a request of its own
//	batches fetch ADDRESS TOPIC PID RECORDS        reads so many records from the start
//	batches force FILE CODEC                       receives the same batches, and verifies, writes and forces each
//	batches verify FILE CODEC                      reads them from a file, verifies each, and sends it over loopback
//
// PID is the broker's process. The result is a JSON object. An ADDRESS that begins with "tls:" is trusted if it shows
// the certificate in broker.pem. latency.go has more actions.
package main

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"encoding/json"
	"hash/crc32"
	"io"
	"log"
	"net"
	"os"
	"runtime"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"
	"unsafe"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// The most bytes of records in a batch before compression, and in a fetch. These are librdkafka's defaults.
	batchBytes, fetchBytes = 1_000_000 - 1000, 1 << 20
	// The most that an idempotent producer may have.
	inFlight   = 5
	firstBytes = 250
	// CLOCK_THREAD_CPUTIME_ID.
	threadClock = 3
	// The places of a batch's fields.
	lengthAt, crcAt, attributesAt, lastOffsetDeltaAt, headerBytes = 8, 17, 21, 23, 61
)

var codecs = map[string]kgo.CompressionCodec{
	"gzip": kgo.GzipCompression(), "snappy": kgo.SnappyCompression(), "lz4": kgo.Lz4Compression(),
	"zstd": kgo.ZstdCompression(),
}

type result struct {
	Seconds             float64 `json:"seconds"`
	P99Ms               float64 `json:"p99_ms"`
	Bytes               int     `json:"bytes"`
	BrokerCPUSeconds    float64 `json:"broker_cpu_seconds"`
	GeneratorCPUSeconds float64 `json:"generator_cpu_seconds"`
}

func main() {
	if runLatencyAction(os.Args[1], os.Args[2:]) {
		return
	}
	var measured result
	switch arguments := os.Args[2:]; os.Args[1] {
	case "produce":
		measured = produce(dial(arguments[0]), arguments[1], number(arguments[2]), arguments[3], arguments[4])
	case "first":
		measured = first(dial(arguments[0]), number(arguments[1]), number(arguments[2]), arguments[3:])
	case "fetch":
		measured = fetch(dial(arguments[0]), arguments[1], number(arguments[2]), number(arguments[3]))
	case "force":
		measured = force(arguments[0], arguments[1])
	case "verify":
		measured = verify(arguments[0], arguments[1])
	default:
		log.Fatalf("%s is no action", os.Args[1])
	}
	check(json.NewEncoder(os.Stdout).Encode(measured))
}

func produce(broker *connection, topic string, pid int, file, codec string) result {
	producer := broker.newProducer()
	var requests [][]byte
	for _, batch := range buildBatches(file, codec, producer.ProducerID, producer.ProducerEpoch) {
		requests = append(requests, produceRequest(topic, 0, batch))
	}
	return broker.sendAll(requests, pid)
}

// first sends what librdkafka would. Its value is the time 0, for timing_client.py.
func first(broker *connection, pid, partitions int, topics []string) result {
	producer := broker.newProducer()
	batch := newBatch(producer.ProducerID, producer.ProducerEpoch)
	addRecord(&batch, bytes.Repeat([]byte("0"), firstBytes))
	var requests [][]byte
	for _, topic := range topics {
		for partition := range partitions {
			broker.awaitLeader(topic, partition)
			requests = append(requests, produceRequest(topic, partition, seal(batch, "none")))
		}
	}
	return broker.sendAll(requests, pid)
}

func produceRequest(topic string, partition int, batch []byte) []byte {
	partitions := []kmsg.ProduceRequestTopicPartition{{Partition: int32(partition), Records: batch}}
	topics := []kmsg.ProduceRequestTopic{{Topic: topic, Partitions: partitions}}
	return encode(&kmsg.ProduceRequest{Version: 7, Acks: -1, TimeoutMillis: 60_000, Topics: topics})
}

func (broker *connection) sendAll(requests [][]byte, pid int) result {
	// Responses are small, so the broker never waits for them to be read. But they are read at once, for their times.
	room, sentAt := make(chan struct{}, inFlight), make(chan time.Time, inFlight)
	clock := startClock(pid)
	go func() {
		for _, request := range requests {
			room <- struct{}{}
			sentAt <- time.Now()
			broker.send(request)
		}
	}()
	for _, request := range requests {
		broker.expectProduced()
		clock.note(<-sentAt, len(request))
		<-room
	}
	return clock.stop()
}

func fetch(broker *connection, topic string, pid, records int) result {
	partitions := []kmsg.FetchRequestTopicPartition{{CurrentLeaderEpoch: -1, PartitionMaxBytes: fetchBytes}}
	topics := []kmsg.FetchRequestTopic{{Topic: topic, Partitions: partitions}}
	request := kmsg.FetchRequest{Version: 11, ReplicaID: -1, MaxBytes: 50 << 20, SessionEpoch: -1, Topics: topics}
	clock := startClock(pid)
	for next := &partitions[0].FetchOffset; *next < int64(records); {
		begin, response := time.Now(), kmsg.FetchResponse{Version: request.Version}
		broker.send(encode(&request))
		broker.receive(&response)
		partition := response.Topics[0].Partitions[0]
		check(kerr.ErrorForCode(partition.ErrorCode))
		end := endOf(partition.RecordBatches, *next)
		if end == *next {
			log.Fatalf("the topic %s ends at %d, not at %d", topic, end, records)
		}
		*next = end
		clock.note(begin, len(partition.RecordBatches))
	}
	return clock.stop()
}

// endOf returns the offset after the last whole batch, and checks that no offset is missing since `from`.
func endOf(batches []byte, from int64) int64 {
	for len(batches) >= headerBytes {
		size := lengthAt + 4 + int(binary.BigEndian.Uint32(batches[lengthAt:]))
		if size > len(batches) {
			break
		}
		first := int64(binary.BigEndian.Uint64(batches))
		if first > from {
			log.Fatalf("the offsets from %d to %d are missing", from, first)
		}
		from = first + int64(binary.BigEndian.Uint32(batches[lastOffsetDeltaAt:])) + 1
		batches = batches[size:]
	}
	return from
}

// force is the bare loop for producing. Its file has its space before the clock starts. The CPU time is that of its
// thread, without the sender's.
func force(input, codec string) result {
	batches, size := buildBatches(input, codec, 0, 0), 0
	for _, batch := range batches {
		size += len(batch)
	}
	file, err := os.CreateTemp(".", "bare-loop-")
	check(err)
	defer os.Remove(file.Name())
	check(syscall.Fallocate(int(file.Fd()), 0, 0, int64(size)))
	check(file.Sync())
	sender, receiver := socketPair()
	buffer := make([]byte, fetchBytes)
	runtime.LockOSThread()
	clock, threadCPU := startClock(os.Getpid()), readClock(threadClock)
	go func() {
		for _, batch := range batches {
			_, err := sender.Write(batch)
			check(err)
		}
	}()
	for _, batch := range batches {
		begin, received := time.Now(), buffer[:len(batch)]
		readVerified(receiver, received)
		_, err := file.Write(received)
		check(err)
		check(syscall.Fdatasync(int(file.Fd())))
		clock.note(begin, len(batch))
	}
	measured := clock.stop()
	measured.GeneratorCPUSeconds = readClock(threadClock) - threadCPU
	return measured
}

func readVerified(source io.Reader, batch []byte) {
	_, err := io.ReadFull(source, batch)
	check(err)
	sum := crc32.Checksum(batch[attributesAt:], crc32.MakeTable(crc32.Castagnoli))
	if sum != binary.BigEndian.Uint32(batch[crcAt:]) {
		log.Fatal("a batch is damaged")
	}
}

// verify is the bare loop for consuming: the least that a broker does if it checks what it sends. Its file is in the
// page cache. The CPU time is that of its thread, without the receiver's.
func verify(input, codec string) result {
	batches := buildBatches(input, codec, 0, 0)
	file, err := os.CreateTemp(".", "bare-loop-")
	check(err)
	defer os.Remove(file.Name())
	for _, batch := range batches {
		_, err := file.Write(batch)
		check(err)
	}
	check(file.Sync())
	_, err = file.Seek(0, io.SeekStart)
	check(err)
	socket, buffer := drainedSocket(), make([]byte, fetchBytes)
	runtime.LockOSThread()
	clock, threadCPU := startClock(os.Getpid()), readClock(threadClock)
	for _, batch := range batches {
		begin, read := time.Now(), buffer[:len(batch)]
		readVerified(file, read)
		_, err = socket.Write(read)
		check(err)
		clock.note(begin, len(read))
	}
	measured := clock.stop()
	measured.GeneratorCPUSeconds = readClock(threadClock) - threadCPU
	return measured
}

// socketPair returns the ends of a connection over loopback.
func socketPair() (net.Conn, net.Conn) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check(err)
	sender, err := net.Dial("tcp", listener.Addr().String())
	check(err)
	receiver, err := listener.Accept()
	check(err)
	return sender, receiver
}

// drainedSocket returns a connection whose other end reads everything.
func drainedSocket() net.Conn {
	sender, receiver := socketPair()
	go func() {
		buffer := make([]byte, fetchBytes)
		for {
			_, err := receiver.Read(buffer)
			check(err)
		}
	}()
	return sender
}

func buildBatches(file, codec string, producer int64, epoch int16) [][]byte {
	text, err := os.ReadFile(file)
	check(err)
	batch := newBatch(producer, epoch)
	var batches [][]byte
	for line := range bytes.Lines(text) {
		if len(batch.Records)+len(line) > batchBytes {
			batches = append(batches, seal(batch, codec))
			batch.FirstSequence += batch.NumRecords
			batch.Records, batch.NumRecords = batch.Records[:0], 0
		}
		addRecord(&batch, bytes.TrimSuffix(line, []byte("\n")))
	}
	return append(batches, seal(batch, codec))
}

func newBatch(producer int64, epoch int16) kmsg.RecordBatch {
	now := time.Now().UnixMilli()
	return kmsg.RecordBatch{
		PartitionLeaderEpoch: -1, Magic: 2, FirstTimestamp: now, MaxTimestamp: now,
		ProducerID: producer, ProducerEpoch: epoch,
	}
}

func addRecord(batch *kmsg.RecordBatch, value []byte) {
	record := kmsg.Record{OffsetDelta: batch.NumRecords, Value: value}
	// A length of 0 takes one byte.
	record.Length = int32(len(record.AppendTo(nil)) - 1)
	batch.Records = record.AppendTo(batch.Records)
	batch.NumRecords++
}

// seal compresses a batch, and returns its bytes.
func seal(batch kmsg.RecordBatch, codec string) []byte {
	if codec != "none" {
		compressor, err := kgo.DefaultCompressor(codecs[codec])
		check(err)
		compressed, used := compressor.Compress(new(bytes.Buffer), batch.Records)
		batch.Records, batch.Attributes = compressed, int16(used)
	}
	batch.LastOffsetDelta = batch.NumRecords - 1
	batch.Length = int32(headerBytes - lengthAt - 4 + len(batch.Records))
	sealed := batch.AppendTo(nil)
	binary.BigEndian.PutUint32(sealed[crcAt:], crc32.Checksum(sealed[attributesAt:], crc32.MakeTable(crc32.Castagnoli)))
	return sealed
}

type connection struct {
	socket net.Conn
	// Has the last response.
	buffer []byte
}

func dial(address string) *connection {
	return &connection{socket: openSocket(address), buffer: make([]byte, 4*fetchBytes)}
}

func openSocket(address string) net.Conn {
	address, usesTLS := strings.CutPrefix(address, "tls:")
	socket, err := net.Dial("tcp", address)
	check(err)
	check(socket.SetDeadline(time.Now().Add(10 * time.Minute)))
	if usesTLS {
		return tls.Client(socket, tlsConfig())
	}
	return socket
}

var tlsConfig = sync.OnceValue(func() *tls.Config {
	certificate, err := os.ReadFile("broker.pem")
	check(err)
	trusted := x509.NewCertPool()
	trusted.AppendCertsFromPEM(certificate)
	// Both brokers know this key exchange, so they do the same work.
	return &tls.Config{RootCAs: trusted, ServerName: "127.0.0.1", CurvePreferences: []tls.CurveID{tls.X25519}}
})

// A Kafka that has just started has no ids yet.
func (broker *connection) newProducer() kmsg.InitProducerIDResponse {
	for {
		response := kmsg.InitProducerIDResponse{Version: 1}
		broker.send(encode(&kmsg.InitProducerIDRequest{Version: 1}))
		broker.receive(&response)
		if err := kerr.ErrorForCode(response.ErrorCode); !kerr.IsRetriable(err) {
			check(err)
			return response
		}
		time.Sleep(10 * time.Millisecond)
	}
}

// Kafka lists a new partition before it has created its log.
func (broker *connection) awaitLeader(topic string, partition int) {
	partitions := []kmsg.ListOffsetsRequestTopicPartition{{Partition: int32(partition), Timestamp: -1}}
	topics := []kmsg.ListOffsetsRequestTopic{{Topic: topic, Partitions: partitions}}
	for {
		response := kmsg.ListOffsetsResponse{Version: 2}
		broker.send(encode(&kmsg.ListOffsetsRequest{Version: 2, ReplicaID: -1, Topics: topics}))
		broker.receive(&response)
		if err := kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode); !kerr.IsRetriable(err) {
			check(err)
			return
		}
		time.Sleep(10 * time.Millisecond)
	}
}

func encode(request kmsg.Request) []byte {
	return kmsg.NewRequestFormatter(kmsg.FormatterClientID("batches")).AppendRequest(nil, request, 0)
}

func (broker *connection) send(request []byte) {
	_, err := broker.socket.Write(request)
	check(err)
}

// receive knows only the versions without tagged fields. The response refers to the buffer.
func (broker *connection) receive(response kmsg.Response) {
	_, err := io.ReadFull(broker.socket, broker.buffer[:4])
	check(err)
	body := broker.buffer[:binary.BigEndian.Uint32(broker.buffer)]
	_, err = io.ReadFull(broker.socket, body)
	check(err)
	// The correlation id comes first.
	check(response.ReadFrom(body[4:]))
}

type clock struct {
	pid               int
	begin             time.Time
	brokerCPU, ownCPU float64
	times             []time.Duration
	bytes             int
}

func startClock(pid int) *clock {
	runtime.GC()
	debug.SetGCPercent(-1)
	return &clock{pid: pid, brokerCPU: cpuSeconds(pid), ownCPU: cpuSeconds(os.Getpid()), begin: time.Now()}
}

// note counts a request that has ended.
func (clock *clock) note(begin time.Time, bytes int) {
	clock.times = append(clock.times, time.Since(begin))
	clock.bytes += bytes
}

func (clock *clock) stop() result {
	measured := result{
		Seconds:             time.Since(clock.begin).Seconds(),
		Bytes:               clock.bytes,
		BrokerCPUSeconds:    cpuSeconds(clock.pid) - clock.brokerCPU,
		GeneratorCPUSeconds: cpuSeconds(os.Getpid()) - clock.ownCPU,
	}
	slices.Sort(clock.times)
	measured.P99Ms = clock.times[len(clock.times)*99/100].Seconds() * 1000
	return measured
}

// cpuSeconds returns the user and system time of all threads of a process.
func cpuSeconds(pid int) float64 {
	// What clock_getcpuclockid(3) returns on Linux.
	return readClock(^pid<<3 | 2)
}

func readClock(id int) float64 {
	var spec syscall.Timespec
	if _, _, errno := syscall.Syscall(syscall.SYS_CLOCK_GETTIME, uintptr(id), uintptr(unsafe.Pointer(&spec)), 0); errno != 0 {
		log.Fatalf("the clock %d can't be read: %v", id, errno)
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
