// The tool lets only its own package supply the consumers.
package org.apache.kafka.tools;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.consumer.ShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Runs ShareConsumerPerformance many times in one JVM, as shares.py describes. The arguments are the broker's address,
 * the number of records, their size, the seconds to warm up, the repeats, and cases as CONSUMERS/PARTITIONS.
 * Before each table of the tool, it prints the case or `warm`.
 */
public class ShareReadings {
    private static final int HEARTBEAT_MS = 250;

    private static String address;
    private static int records;
    private static Admin admin;
    private static int groups;

    private final int consumers;
    private final int partitions;
    private final String topic;

    public static void main(String[] arguments) throws Exception {
        address = arguments[0];
        records = Integer.parseInt(arguments[1]);
        admin = Admin.create(Map.<String, Object>of("bootstrap.servers", address));
        var cases = List.of(arguments).subList(5, arguments.length).stream().map(ShareReadings::new).toList();
        var topics = new HashSet<String>();
        for (var it : cases) {
            if (topics.add(it.topic)) {
                it.fill(Integer.parseInt(arguments[2]));
            }
        }
        // Otherwise the kernel would write Kafka's records during a measurement.
        new ProcessBuilder("sync").start().waitFor();
        long warmAt = System.nanoTime() + Duration.ofSeconds(Integer.parseInt(arguments[3])).toNanos();
        for (int turn = 0; System.nanoTime() < warmAt; turn++) {
            cases.get(turn % cases.size()).read("warm");
        }
        for (int repeat = 0; repeat < Integer.parseInt(arguments[4]); repeat++) {
            for (var it : cases) {
                it.read(it.consumers + "/" + it.partitions);
            }
        }
        admin.close();
    }

    private ShareReadings(String name) {
        consumers = Integer.parseInt(name.split("/")[0]);
        partitions = Integer.parseInt(name.split("/")[1]);
        topic = "t" + partitions;
    }

    private void fill(int size) throws Exception {
        admin.createTopics(List.of(new NewTopic(topic, partitions, (short) 1))).all().get();
        // All batches are full, however fast the broker is.
        Map<String, Object> settings = Map.of("bootstrap.servers", address, "linger.ms", 1000);
        try (var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
            for (int index = 0; index < records; index++) {
                producer.send(new ProducerRecord<>(topic, index % partitions, null, new byte[size]));
                // Kafka may refuse the first batch of a new partition, and never takes it after the second.
                if (index == partitions - 1) {
                    producer.flush();
                }
            }
        }
    }

    private void read(String label) throws Exception {
        String group = "g" + groups++;
        configure(group);
        var members = new ArrayList<ShareConsumer<byte[], byte[]>>();
        String words = "--bootstrap-server %s --topic %s --group %s --threads %d --num-records %d --timeout 120000";
        System.out.println(label);
        String[] options = String.format(words, address, topic, group, consumers, records).split(" ");
        ShareConsumerPerformance.run(options, settings -> {
            var member = new KafkaShareConsumer<byte[], byte[]>(settings);
            members.add(member);
            // The tool starts its clock when it has the last consumer.
            if (members.size() == consumers) {
                join(group, members);
            }
            return member;
        });
        until("all records of " + group + " are accepted", () -> hasNoLag(group));
    }

    private static void configure(String group) throws Exception {
        var resource = new ConfigResource(ConfigResource.Type.GROUP, group);
        var start = new ConfigEntry("share.auto.offset.reset", "earliest");
        var interval = new ConfigEntry("share.heartbeat.interval.ms", String.valueOf(HEARTBEAT_MS));
        var set = AlterConfigOp.OpType.SET;
        var changes = List.of(new AlterConfigOp(start, set), new AlterConfigOp(interval, set));
        admin.incrementalAlterConfigs(Map.of(resource, changes)).all().get();
        until("the configs are in effect", () -> {
            var configs = admin.describeConfigs(List.of(resource)).all().get().get(resource);
            return configs.get(start.name()).value().equals(start.value());
        });
    }

    private void join(String group, List<ShareConsumer<byte[], byte[]>> members) {
        for (var member : members) {
            member.subscribe(List.of(topic));
            // After one poll it joins in the background.
            member.poll(Duration.ZERO);
        }
        until("all members of " + group + " have partitions", () -> {
            var described = admin.describeShareGroups(List.of(group)).all().get().get(group).members();
            return described.stream().filter(it -> !it.assignment().topicPartitions().isEmpty()).count() == consumers;
        });
        // The first members learn with their next heartbeat what they have lost to the last one.
        pause(2 * HEARTBEAT_MS);
    }

    // The start offset would not do: Kafka stores it only with the next acknowledgement.
    private boolean hasNoLag(String group) throws Exception {
        var offsets = admin.listShareGroupOffsets(Map.of(group, new ListShareGroupOffsetsSpec())).all().get();
        return offsets.get(group).values().stream().filter(it -> it.lag().orElse(-1L) == 0).count() == partitions;
    }

    private static void until(String goal, Callable<Boolean> condition) {
        Exception last = null;
        for (long end = System.nanoTime() + Duration.ofMinutes(1).toNanos(); System.nanoTime() < end; pause(50)) {
            try {
                if (condition.call()) {
                    return;
                }
            } catch (Exception error) {
                last = error;
            }
        }
        throw new IllegalStateException("waited for a minute until " + goal, last);
    }

    private static void pause(int milliseconds) {
        try {
            Thread.sleep(milliseconds);
        } catch (InterruptedException error) {
            throw new IllegalStateException(error);
        }
    }
}
