import java.io.FileReader;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.UUID;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Java as a client of pair.py. It takes `admin` or a group protocol, addresses, a topic, and maybe settings. */
public class JavaPair {
    public static void main(String[] arguments) throws Exception {
        var settings = new Properties();
        settings.put("bootstrap.servers", arguments[1]);
        if (arguments.length > 3) {
            settings.load(new FileReader(arguments[3]));
        }
        Thread.setDefaultUncaughtExceptionHandler((thread, error) -> {
            error.printStackTrace();
            System.exit(1);
        });
        if (arguments[0].equals("admin")) {
            manage(settings, arguments[2]);
        } else {
            new Thread(() -> consume(settings, arguments[2], arguments[0])).start();
            produce(settings, arguments[2]);
        }
    }

    static void produce(Properties settings, String topic) throws InterruptedException {
        var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
        for (int number = 0; ; number++) {
            String text = Integer.toString(number);
            producer.send(new ProducerRecord<>(topic, text, text), (stored, error) ->
                System.out.println(error != null ? "refused " + text + " " + error : "acknowledged " + text));
            Thread.sleep(100);
        }
    }

    static void consume(Properties common, String topic, String protocol) {
        var settings = (Properties) common.clone();
        settings.putAll(Map.of("group.id", topic, "group.protocol", protocol, "auto.offset.reset", "earliest"));
        var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(topic));
        while (true) {
            consumer.poll(Duration.ofSeconds(1)).forEach(record -> System.out.println("consumed " + record.value()));
        }
    }

    /** Each round has a new client, because a client picks one of the brokers at random and then stays with it. */
    static void manage(Properties settings, String topic) throws Exception {
        var resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
        for (int round = 0; round < 8; round++) {
            try (var admin = Admin.create(settings)) {
                var cluster = admin.describeCluster();
                var ports = cluster.nodes().get().stream().map(node -> node.port());
                System.out.println("nodes " + ports.sorted().toList());
                System.out.println("controller " + cluster.controller().get().port());
                String name = "new-" + UUID.randomUUID();
                admin.createTopics(List.of(new NewTopic(name, 2, (short) 1))).all().get();
                System.out.println("listed " + admin.listTopics().names().get().containsAll(List.of(topic, name)));
                var partitions = admin.describeTopics(List.of(name)).allTopicNames().get().get(name).partitions();
                System.out.println("leaders " + partitions.stream().map(it -> it.leader().port()).toList());
                var config = admin.describeConfigs(List.of(resource)).all().get().get(resource);
                System.out.println("retention " + config.get("retention.ms").value());
                var groups = admin.listConsumerGroups().all().get();
                System.out.println("groups " + groups.stream().map(it -> it.groupId()).toList());
            }
        }
    }
}
