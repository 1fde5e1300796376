import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * Does what `consume` in timing_client.py does. Unlike librdkafka, Java's client uses fetch sessions.
 * The arguments are the broker's address, the number of partitions of each topic, and the topics.
 */
public class TimingConsumer {
    public static void main(String[] arguments) {
        var partitions = new ArrayList<TopicPartition>();
        for (String topic : List.of(arguments).subList(2, arguments.length)) {
            for (int index = 0; index < Integer.parseInt(arguments[1]); index++) {
                partitions.add(new TopicPartition(topic, index));
            }
        }
        Map<String, Object> settings = Map.of("bootstrap.servers", arguments[0], "auto.offset.reset", "earliest");
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(partitions);
            while (true) {
                for (var message : consumer.poll(Duration.ofSeconds(1))) {
                    // On Linux this is the producer's clock: CLOCK_MONOTONIC.
                    System.out.println(message.value().strip() + " " + System.nanoTime());
                }
            }
        }
    }
}
