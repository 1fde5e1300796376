// Spring Data Redis with its default driver, Lettuce. Arguments: the port, and the name of a case.

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.springframework.data.domain.Range;
import org.springframework.data.redis.connection.Limit;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.connection.stream.*;
import org.springframework.data.redis.core.StreamOperations;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.data.redis.stream.StreamMessageListenerContainer;
import org.springframework.data.redis.stream.StreamMessageListenerContainer.StreamMessageListenerContainerOptions;
import org.springframework.data.redis.stream.Subscription;

public class Spring {
    static final String STREAM = "orders", GROUP = "billing";
    static final Consumer WORKER = Consumer.from(GROUP, "worker-1");
    static final StreamOffset<String> NEW = StreamOffset.create(STREAM, ReadOffset.lastConsumed());
    static final BlockingQueue<MapRecord<String, String, String>> arrived = new LinkedBlockingQueue<>();
    static LettuceConnectionFactory factory;
    static StreamOperations<String, String, String> streams;

    static void expect(String what, Object wanted, Object found) {
        if (!wanted.equals(found)) throw new AssertionError(what + ": wanted " + wanted + ", found " + found);
    }

    static List<MapRecord<String, String, String>> publish(int count) {
        var sent = new ArrayList<MapRecord<String, String, String>>();
        for (int number = 0; number < count; number++) {
            MapRecord<String, String, String> record = MapRecord.create(STREAM, Map.of("order", "" + number, "customer", "anna"));
            sent.add(record.withId(streams.add(record)));
        }
        return sent;
    }

    static void listen(Function<StreamMessageListenerContainer<String, MapRecord<String, String, String>>, Subscription> subscribe)
            throws InterruptedException {
        var options = StreamMessageListenerContainerOptions.builder().pollTimeout(Duration.ofMillis(100)).build();
        var container = StreamMessageListenerContainer.create(factory, options);
        var subscription = subscribe.apply(container);
        container.start();
        expect("started", true, subscription.await(Duration.ofSeconds(10)));
        // The second round comes after reads that have timed out, which must not end the subscription.
        for (int round = 0; round < 2; round++) {
            for (var record : publish(10)) expect("message", record, arrived.poll(10, TimeUnit.SECONDS));
            Thread.sleep(500);
            expect("duplicates", List.of(), List.copyOf(arrived));
        }
        expect("active", true, subscription.isActive());
        container.stop();
    }

    static long pending() {
        return streams.pending(STREAM, GROUP).getTotalPendingMessages();
    }

    static void template() {
        var sent = publish(5);
        expect("size", 5L, streams.size(STREAM));
        expect("range", sent, streams.range(STREAM, Range.unbounded()));
        expect("part", sent.subList(1, 4), streams.range(STREAM, Range.closed(sent.get(1).getId().getValue(), sent.get(3).getId().getValue())));
        expect("last", sent.subList(4, 5), streams.reverseRange(STREAM, Range.unbounded(), Limit.limit().count(1)));
        expect("read", sent, streams.read(StreamOffset.fromStart(STREAM)));
        expect("read on", sent.subList(2, 4), streams.read(StreamReadOptions.empty().count(2), StreamOffset.from(sent.get(1))));
        expect("nothing new", List.of(), streams.read(StreamReadOptions.empty().block(Duration.ofMillis(100)), StreamOffset.latest(STREAM)));
    }

    static void plain() throws InterruptedException {
        listen(container -> container.receive(StreamOffset.fromStart(STREAM), arrived::add));
    }

    static void autoAck() throws InterruptedException {
        streams.createGroup(STREAM, GROUP);
        listen(container -> container.receiveAutoAck(WORKER, NEW, arrived::add));
        expect("pending", 0L, pending());
    }

    static void group() throws InterruptedException {
        streams.createGroup(STREAM, GROUP);
        listen(container -> container.receive(WORKER, NEW, record -> {
            if (!record.getValue().get("order").equals("7")) expect("confirmed", 1L, streams.acknowledge(GROUP, record));
            arrived.add(record);
        }));
        var left = streams.read(WORKER, StreamOffset.fromStart(STREAM));
        expect("not confirmed", List.of("7", "7"), left.stream().map(record -> record.getValue().get("order")).toList());
        expect("confirmed late", 2L, streams.acknowledge(STREAM, GROUP, left.get(0).getId(), left.get(1).getId()));
        expect("pending", 0L, pending());
    }

    static void monitoring() {
        streams.createGroup(STREAM, GROUP);
        expect("empty length", 0L, streams.info(STREAM).streamLength());
        expect("empty pending", 0L, pending());
        var sent = publish(5);
        var ids = sent.stream().map(record -> record.getId().getValue()).toList();
        expect("read", sent.subList(0, 3), streams.read(WORKER, StreamReadOptions.empty().count(3), NEW));
        streams.acknowledge(GROUP, sent.get(0));

        var info = streams.info(STREAM);
        expect("info", List.of(5L, 1L, ids.get(4), ids.get(0), ids.get(4)),
                List.of(info.streamLength(), info.groupCount(), info.lastGeneratedId(), info.firstEntryId(), info.lastEntryId()));
        expect("groups", List.of(List.of(GROUP, 1L, 2L, ids.get(2))), streams.groups(STREAM).stream()
                .map(group -> List.of(group.groupName(), group.consumerCount(), group.pendingCount(), group.lastDeliveredId())).toList());
        expect("consumers", List.of(List.of(WORKER.getName(), 2L, true)), streams.consumers(STREAM, GROUP).stream()
                .map(consumer -> List.of(consumer.consumerName(), consumer.pendingCount(), consumer.idleTimeMs() < 60_000)).toList());
        var summary = streams.pending(STREAM, GROUP);
        expect("summary", List.of(2L, ids.get(1), ids.get(2), Map.of(WORKER.getName(), 2L)), List.of(
                summary.getTotalPendingMessages(), summary.minMessageId(), summary.maxMessageId(), summary.getPendingMessagesPerConsumer()));
        // Without a count, Spring Data Redis 4.2 throws before it sends anything.
        var ofWorker = streams.pending(STREAM, WORKER, Range.unbounded(), 10);
        for (var messages : List.of(streams.pending(STREAM, GROUP, Range.unbounded(), 10), ofWorker)) {
            expect("pending", List.of(List.of(ids.get(1), WORKER.getName(), 1L), List.of(ids.get(2), WORKER.getName(), 1L)),
                    messages.stream().map(one -> List.of(one.getIdAsString(), one.getConsumerName(), one.getTotalDeliveryCount())).toList());
        }
    }

    public static void main(String[] arguments) {
        try {
            factory = new LettuceConnectionFactory("127.0.0.1", Integer.parseInt(arguments[0]));
            factory.afterPropertiesSet();
            streams = new StringRedisTemplate(factory).opsForStream();
            switch (arguments[1]) {
                case "template" -> template();
                case "plain" -> plain();
                case "auto-ack" -> autoAck();
                case "group" -> group();
                case "monitoring" -> monitoring();
                default -> throw new IllegalArgumentException(arguments[1]);
            }
        } catch (Throwable error) {
            error.printStackTrace();
            // The thread of a container that still runs would keep the program alive.
            System.exit(1);
        }
        System.out.println("DONE");
        System.exit(0);
    }
}
