import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.StringJoiner;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Java's client as a client of share_consumer.py. */
public class JavaShare {
    /** By partition and offset. */
    static final Map<String, ConsumerRecord<String, String>> POLLED = new HashMap<>();

    public static void main(String[] arguments) {
        var output = new PrintStream(System.out, true, StandardCharsets.UTF_8);
        Map<String, Object> config = Map.of(
            "bootstrap.servers", arguments[0], "group.id", arguments[1], "share.acknowledgement.mode", arguments[3]);
        try (var consumer = new KafkaShareConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(arguments[2]));
            for (var input = new Scanner(System.in); input.hasNextLine();) {
                try {
                    output.println(call(consumer, input.nextLine().split(" ", 2)));
                } catch (KafkaException error) {
                    output.println("error\t" + error);
                }
            }
        }
    }

    static StringJoiner call(KafkaShareConsumer<String, String> consumer, String[] words) {
        var reply = new StringJoiner("\t").add("ok");
        if (words[0].equals("poll")) {
            for (var it : consumer.poll(Duration.ofMillis(200))) {
                String position = it.partition() + " " + it.offset();
                POLLED.put(position, it);
                reply.add(position + " " + it.deliveryCount().orElseThrow() + " " + it.value());
            }
        } else if (words[0].equals("commit")) {
            consumer.commitSync(Duration.ofSeconds(20)).forEach((where, error) -> {
                if (error.isPresent()) {
                    throw error.get();
                }
                reply.add(Integer.toString(where.partition()));
            });
        } else {
            consumer.acknowledge(POLLED.get(words[1]), AcknowledgeType.valueOf(words[0].toUpperCase()));
        }
        return reply;
    }
}
