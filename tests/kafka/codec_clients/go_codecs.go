// franz-go, sarama and kafka-go as clients of compressed.py. The first argument names the library.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"time"

	"github.com/IBM/sarama"
	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kgo"
)

type record struct {
	time               time.Time
	key, header, value []byte
}

type library struct {
	produce func(topic string, records []record)
	consume func(topic string, next, end int64)
}

var brokers = os.Args[3:4]
var ctx = context.Background()

func main() {
	chosen := map[string]library{
		"franz-go": {franzProduce, franzConsume},
		"sarama":   {saramaProduce, saramaConsume},
		"kafka-go": {kafkaGoProduce, kafkaGoConsume},
	}[os.Args[1]]
	if os.Args[2] == "produce" {
		records := readRecords()
		for _, topic := range os.Args[4:] {
			chosen.produce(topic, records)
		}
		return
	}
	for _, topic := range os.Args[6:] {
		chosen.consume(topic, must(strconv.ParseInt(os.Args[4], 10, 64)), must(strconv.ParseInt(os.Args[5], 10, 64)))
	}
}

func franzProduce(topic string, records []record) {
	codec := map[string]kgo.CompressionCodec{
		"gzip": kgo.GzipCompression(), "snappy": kgo.SnappyCompression(),
		"lz4": kgo.Lz4Compression(), "zstd": kgo.ZstdCompression(),
	}[topic]
	client := must(kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.ProducerBatchCompression(codec)))
	defer client.Close()
	var messages []*kgo.Record
	for _, it := range records {
		messages = append(messages, &kgo.Record{
			Topic: topic, Timestamp: it.time, Key: it.key, Value: it.value,
			Headers: []kgo.RecordHeader{{Key: "h", Value: it.header}},
		})
	}
	check(client.ProduceSync(ctx, messages...).FirstErr())
}

func franzConsume(topic string, next, end int64) {
	start := map[string]map[int32]kgo.Offset{topic: {0: kgo.NewOffset().At(next)}}
	client := must(kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.ConsumePartitions(start)))
	defer client.Close()
	for next < end {
		fetches := client.PollFetches(ctx)
		check(fetches.Err())
		for _, it := range fetches.Records() {
			printRecord(it.Offset, record{it.Timestamp, it.Key, it.Headers[0].Value, it.Value})
			next++
		}
	}
}

func saramaProduce(topic string, records []record) {
	config := sarama.NewConfig()
	config.Producer.Return.Successes = true
	config.Producer.Flush.Frequency = 100 * time.Millisecond
	check(config.Producer.Compression.UnmarshalText([]byte(topic)))
	producer := must(sarama.NewSyncProducer(brokers, config))
	defer producer.Close()
	var messages []*sarama.ProducerMessage
	for _, it := range records {
		messages = append(messages, &sarama.ProducerMessage{
			Topic: topic, Timestamp: it.time, Key: sarama.ByteEncoder(it.key), Value: sarama.ByteEncoder(it.value),
			Headers: []sarama.RecordHeader{{Key: []byte("h"), Value: it.header}},
		})
	}
	check(producer.SendMessages(messages))
}

func saramaConsume(topic string, next, end int64) {
	consumer := must(sarama.NewConsumer(brokers, nil))
	defer consumer.Close()
	partition := must(consumer.ConsumePartition(topic, 0, next))
	defer partition.Close()
	for ; next < end; next++ {
		it := <-partition.Messages()
		printRecord(it.Offset, record{it.Timestamp, it.Key, it.Headers[0].Value, it.Value})
	}
}

func kafkaGoProduce(topic string, records []record) {
	writer := kafka.Writer{Addr: kafka.TCP(brokers...), Topic: topic, RequiredAcks: kafka.RequireAll}
	defer writer.Close()
	check(writer.Compression.UnmarshalText([]byte(topic)))
	var messages []kafka.Message
	for _, it := range records {
		headers := []kafka.Header{{Key: "h", Value: it.header}}
		messages = append(messages, kafka.Message{Time: it.time, Key: it.key, Value: it.value, Headers: headers})
	}
	check(writer.WriteMessages(ctx, messages...))
}

func kafkaGoConsume(topic string, next, end int64) {
	config := kafka.ReaderConfig{Brokers: brokers, Topic: topic, MaxWait: time.Second, ErrorLogger: log.Default()}
	reader := kafka.NewReader(config)
	defer reader.Close()
	check(reader.SetOffset(next))
	for ; next < end; next++ {
		it := must(reader.ReadMessage(ctx))
		printRecord(it.Offset, record{it.Time, it.Key, it.Headers[0].Value, it.Value})
	}
}

func readRecords() (records []record) {
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		var it record
		var millis int64
		must(fmt.Sscan(lines.Text(), &millis, &it.key, &it.header, &it.value))
		it.time = time.UnixMilli(millis)
		records = append(records, it)
	}
	return records
}

func printRecord(offset int64, it record) {
	fmt.Printf("%d %d %s %s %s\n", offset, it.time.UnixMilli(), it.key, it.header, it.value)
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
