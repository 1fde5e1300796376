import java.time.Duration;
import java.util.*;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.*;

/**
 * The programs of group.py and jvm.py. The arguments are the name of one, the broker's address, and for `group` a topic
 * and a protocol.
 */
public class Programs {
    static String address;
    static volatile boolean sending = true, consuming = true;

    public static void main(String[] arguments) throws Exception {
        address = arguments[1];
        switch (arguments[0]) {
            case "group" -> group(arguments[2], arguments[3]);
            case "count" -> count(Arrays.copyOfRange(arguments, 2, arguments.length));
            default -> throw new IllegalArgumentException(arguments[0]);
        }
    }

    static void group(String topic, String protocol) throws Exception {
        start(() -> produce(topic));
        for (int member : List.of(0, 1, 2)) {
            start(() -> consume(topic, protocol, member));
        }
        System.in.read();
        sending = false;
        System.in.readAllBytes();
        consuming = false;
    }

    static Void produce(String topic) throws InterruptedException {
        try (var producer = producer("compression.type", "lz4")) {
            for (int number = 0; sending; number++) {
                String text = Integer.toString(number);
                producer.send(new ProducerRecord<>(topic, text, text), (stored, error) -> System.out.println(
                    error != null ? "refused " + text + " " + error : "acknowledged " + stored.partition() + " " + stored.offset() + " " + text));
                Thread.sleep(2);
            }
        }
        System.out.println("flushed");
        return null;
    }

    static Void consume(String topic, String protocol, int member) {
        var settings = settings("group.id", topic, "group.protocol", protocol, "auto.offset.reset", "earliest",
            "enable.auto.commit", "false");
        if (protocol.equals("classic")) {
            settings.put("heartbeat.interval.ms", "300");
        }
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(topic));
            while (consuming) {
                var records = consumer.poll(Duration.ofMillis(100));
                for (var record : records) {
                    System.out.println("consumed " + member + " " + record.partition() + " " + record.offset() + " " + record.value());
                }
                Map<TopicPartition, OffsetAndMetadata> next = records.nextOffsets();
                try {
                    consumer.commitSync(next);
                    next.forEach((where, it) -> System.out.println("committed " + member + " " + where.partition() + " " + it.offset()));
                } catch (CommitFailedException | org.apache.kafka.common.errors.RebalanceInProgressException error) {
                    System.err.println(error);
                }
            }
        }
        return null;
    }

    /** Counts the values of `words`, and writes each new count to `counts` as `word=count`. It ends at the end of its input. */
    static void count(String[] moreSettings) throws Exception {
        var builder = new StreamsBuilder();
        builder.stream("words", Consumed.with(Serdes.String(), Serdes.String()))
            .groupBy((key, word) -> word, Grouped.with(Serdes.String(), Serdes.String()))
            .count()
            .toStream()
            .mapValues((word, count) -> word + "=" + count)
            .to("counts", Produced.with(Serdes.String(), Serdes.String()));
        var properties = new Properties();
        properties.putAll(settings("application.id", "count", "state.dir", "state", "commit.interval.ms", "200",
            "heartbeat.interval.ms", "300", "session.timeout.ms", "6000"));
        properties.putAll(settings(moreSettings));
        try (var streams = new KafkaStreams(builder.build(), properties)) {
            streams.start();
            System.in.readAllBytes();
            if (!streams.state().isRunningOrRebalancing()) {
                throw new IllegalStateException(streams.state().toString());
            }
        }
    }

    static KafkaProducer<String, String> producer(String... pairs) {
        return new KafkaProducer<>(settings(pairs), new StringSerializer(), new StringSerializer());
    }

    static Map<String, Object> settings(String... pairs) {
        var settings = new HashMap<String, Object>(Map.of("bootstrap.servers", address));
        for (int at = 0; at < pairs.length; at += 2) {
            settings.put(pairs[at], pairs[at + 1]);
        }
        return settings;
    }

    static void start(Callable<Void> work) {
        new Thread(() -> {
            try {
                work.call();
            } catch (Exception error) {
                error.printStackTrace();
                System.exit(1);
            }
        }).start();
    }
}
