import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

public class Mails {
    public static void main(String[] args) {
        Map<String, Object> config = Map.of(
            "bootstrap.servers", args[0],
            "group.id", "send",
            "share.acknowledgement.mode", "explicit",
            "max.poll.records", 1);
        try (var consumer = new KafkaShareConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of("mails"));
            while (true) {
                for (var job : consumer.poll(Duration.ofSeconds(1))) {
                    try {
                        send(job.value());
                        consumer.acknowledge(job, AcknowledgeType.ACCEPT); // Done.
                    } catch (IOException error) {
                        consumer.acknowledge(job, AcknowledgeType.RELEASE); // Try again.
                    } catch (IllegalArgumentException error) {
                        consumer.acknowledge(job, AcknowledgeType.REJECT); // Give up.
                    }
                }
                // commitSync() waits for the disk. It returns the broker's errors, and does not throw them.
                consumer.commitSync().values().forEach(error -> error.ifPresent(System.err::println));
            }
        }
    }

    static void send(String address) throws IOException {
        if (!address.contains("@")) {
            throw new IllegalArgumentException(address);
        }
        System.out.println("sent to " + address);
    }
}
