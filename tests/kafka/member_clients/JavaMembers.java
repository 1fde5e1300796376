import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.SubscriptionPattern;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.Utils;

/** Java's client as a client of members.py. An instance is one member. */
public class JavaMembers implements ConsumerRebalanceListener {
    static final Set<String> LEAVING = ConcurrentHashMap.newKeySet();
    static String address;
    final String name;

    public static void main(String[] arguments) {
        address = arguments[0];
        Thread.setDefaultUncaughtExceptionHandler(
            (thread, error) -> System.out.println("failed " + thread.getName() + " " + error));
        for (var input = new Scanner(System.in); input.hasNextLine();) {
            String[] words = input.nextLine().split(" ");
            if (words[0].equals("leave")) {
                LEAVING.add(words[1]);
                continue;
            }
            var options = new HashMap<String, Object>();
            for (int at = 2; at < words.length; at++) {
                String[] pair = words[at].split("=", 2);
                options.put(pair[0], pair[1]);
            }
            new Thread(() -> new JavaMembers(words[1]).consume(options), words[1]).start();
        }
    }

    JavaMembers(String name) {
        this.name = name;
    }

    void consume(Map<String, Object> options) {
        var subscription = (String) options.remove("subscription");
        var transactionalId = options.remove("transactional.id");
        options.putAll(Map.of("bootstrap.servers", address, "group.id", "g", "client.id", name,
            "auto.offset.reset", "earliest", "enable.auto.commit", "false"));
        try (var producer = transactionalId == null ? null : producer(transactionalId);
             var consumer = new KafkaConsumer<>(options, new StringDeserializer(), new StringDeserializer())) {
            if (subscription.startsWith("^")) {
                consumer.subscribe(new SubscriptionPattern(subscription), this);
            } else {
                consumer.subscribe(List.of(subscription), this);
            }
            while (!LEAVING.contains(name)) {
                poll(consumer, producer);
            }
        }
        System.out.println("left " + name);
    }

    void poll(KafkaConsumer<String, String> consumer, KafkaProducer<String, String> producer) {
        var records = consumer.poll(Duration.ofMillis(100));
        if (records.isEmpty()) {
            return;
        }
        for (var it : records) {
            System.out.println("consumed " + name + " " + it.topic() + "#" + it.partition() + " " + it.value());
        }
        if (producer == null) {
            consumer.commitSync(records.nextOffsets());
            return;
        }
        producer.beginTransaction();
        records.forEach(it -> producer.send(new ProducerRecord<>("copies", it.value())));
        producer.sendOffsetsToTransaction(records.nextOffsets(), consumer.groupMetadata());
        producer.commitTransaction();
    }

    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
        tell("assigned", partitions);
    }

    @Override
    public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
        Utils.sleep(500);
        tell("revoked", partitions);
    }

    @Override
    public void onPartitionsLost(Collection<TopicPartition> partitions) {
        tell("lost", partitions);
    }

    void tell(String event, Collection<TopicPartition> partitions) {
        var line = new StringBuilder(event + " " + name);
        partitions.forEach(it -> line.append(" " + it.topic() + "#" + it.partition()));
        System.out.println(line);
    }

    static KafkaProducer<String, String> producer(Object transactionalId) {
        Map<String, Object> config = Map.of("bootstrap.servers", address, "transactional.id", transactionalId);
        var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
        producer.initTransactions();
        return producer;
    }
}
