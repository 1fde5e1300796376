import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.DefaultAfterRollbackProcessor;
import org.springframework.kafka.listener.KafkaMessageListenerContainer;
import org.springframework.kafka.listener.MessageListener;
import org.springframework.kafka.transaction.KafkaTransactionManager;
import org.springframework.util.backoff.FixedBackOff;

/**
 * Spring's transactional listener copies `orders` to `billed` and `ledger`. It fails once at every hundredth order.
 * The argument is the broker's address. It ends at the end of its input.
 */
public class SpringListener {
    public static void main(String[] arguments) throws Exception {
        var producers = new DefaultKafkaProducerFactory<String, String>(Map.<String, Object>of(
            "bootstrap.servers", arguments[0], "transaction.timeout.ms", 20_000, "linger.ms", 0,
            "key.serializer", StringSerializer.class, "value.serializer", StringSerializer.class));
        producers.setTransactionIdPrefix("billing-");
        var consumers = new DefaultKafkaConsumerFactory<String, String>(Map.<String, Object>of(
            "bootstrap.servers", arguments[0], "group.id", "billing", "auto.offset.reset", "earliest",
            "isolation.level", "read_committed", "fetch.max.wait.ms", 50,
            "heartbeat.interval.ms", 300, "session.timeout.ms", 6000,
            "key.deserializer", StringDeserializer.class, "value.deserializer", StringDeserializer.class));

        var template = new KafkaTemplate<>(producers);
        Set<String> failed = new HashSet<>();
        MessageListener<String, String> listener = order -> {
            template.send("billed", order.value()).join();
            if (order.offset() % 100 == 50 && failed.add(order.value())) {
                throw new IllegalStateException("a planned failure");
            }
            template.send("ledger", order.value());
        };
        var properties = new ContainerProperties("orders");
        properties.setMessageListener(listener);
        properties.setKafkaAwareTransactionManager(new KafkaTransactionManager<>(producers));
        var container = new KafkaMessageListenerContainer<String, String>(consumers, properties);
        // By default Spring skips an order that has failed ten times.
        var forEver = new FixedBackOff(0, FixedBackOff.UNLIMITED_ATTEMPTS);
        container.setAfterRollbackProcessor(new DefaultAfterRollbackProcessor<String, String>(forEver));
        container.start();
        System.in.readAllBytes();
        container.stop();
        producers.destroy();
    }
}
