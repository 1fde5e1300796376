import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Kafka's own client as a client of compressed.py. */
public class JavaCodecs {
    public static void main(String[] arguments) throws Exception {
        if (arguments[0].equals("produce")) {
            String[] lines = new String(System.in.readAllBytes()).split("\n");
            for (String topic : List.of(arguments).subList(2, arguments.length)) {
                produce(arguments[1], topic, lines);
            }
        } else {
            for (String topic : List.of(arguments).subList(4, arguments.length)) {
                consume(arguments[1], topic, Long.parseLong(arguments[2]), Long.parseLong(arguments[3]));
            }
        }
    }

    static void produce(String address, String topic, String[] lines) throws Exception {
        Map<String, Object> settings = Map.of(
            "bootstrap.servers", address, "compression.type", topic, "linger.ms", 1000, "batch.size", 500_000);
        var answers = new ArrayList<Future<?>>();
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            for (String line : lines) {
                String[] fields = line.split(" ");
                var message = new ProducerRecord<>(topic, 0, Long.valueOf(fields[0]), fields[1], fields[3]);
                message.headers().add("h", fields[2].getBytes());
                answers.add(producer.send(message));
            }
        }
        for (var answer : answers) {
            answer.get();
        }
    }

    static void consume(String address, String topic, long first, long end) {
        Map<String, Object> settings = Map.of("bootstrap.servers", address, "fetch.max.wait.ms", 10);
        var partition = new TopicPartition(topic, 0);
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(List.of(partition));
            consumer.seek(partition, first);
            while (consumer.position(partition) < end) {
                for (var message : consumer.poll(Duration.ofSeconds(1))) {
                    String header = new String(message.headers().lastHeader("h").value());
                    String texts = String.join(" ", message.key(), header, message.value());
                    System.out.println(message.offset() + " " + message.timestamp() + " " + texts);
                }
            }
        }
    }
}
