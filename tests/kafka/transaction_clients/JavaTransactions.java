import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Kafka's own client as a client of isolation.py. */
public class JavaTransactions {
    static final TopicPartition PARTITION = new TopicPartition("t", 0);

    public static void main(String[] arguments) throws Exception {
        if (arguments[0].equals("transact")) {
            transact(arguments[1], List.of(arguments).subList(2, arguments.length));
        } else {
            consume(arguments[1], arguments[2]);
        }
    }

    static void transact(String address, List<String> outcomes) throws Exception {
        Map<String, Object> settings = Map.of(
            "bootstrap.servers", address, "transactional.id", "shop", "group.id", "g");
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
            var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            producer.initTransactions();
            for (int number = 0; number < outcomes.size(); number++) {
                String outcome = outcomes.get(number);
                producer.beginTransaction();
                producer.send(new ProducerRecord<>("t", outcome, outcome)).get();
                var offsets = Map.of(PARTITION, new OffsetAndMetadata(number));
                producer.sendOffsetsToTransaction(offsets, consumer.groupMetadata());
                if (outcome.equals("commit")) {
                    producer.commitTransaction();
                } else {
                    producer.abortTransaction();
                }
            }
        }
    }

    static void consume(String address, String level) {
        Map<String, Object> settings = Map.of(
            "bootstrap.servers", address, "isolation.level", level, "max.partition.fetch.bytes", 4096);
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(List.of(PARTITION));
            consumer.seek(PARTITION, 0);
            while (true) {
                for (var message : consumer.poll(Duration.ofSeconds(1))) {
                    System.out.println(message.offset() + " " + message.value());
                }
            }
        }
    }
}
