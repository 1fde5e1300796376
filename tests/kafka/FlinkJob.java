import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.sink.TransactionNamingStrategy;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.runtime.state.StateSnapshotContext;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.operators.AbstractStreamOperator;
import org.apache.flink.streaming.api.operators.OneInputStreamOperator;
import org.apache.flink.streaming.runtime.streamrecord.StreamRecord;

/**
 * Flink copies `orders` to `billed` and `ledger` with its exactly-once sink, in a cluster inside this process.
 * The argument is the broker's address. It resumes from its last checkpoint, and ends at the end of its input.
 */
public class FlinkJob {
    static final Path CHECKPOINTS = Path.of("checkpoints").toAbsolutePath();

    public static void main(String[] arguments) throws Exception {
        String address = arguments[0];
        var environment = StreamExecutionEnvironment.createLocalEnvironment(2, configuration());
        var source = KafkaSource.<String>builder()
            .setBootstrapServers(address)
            .setTopics("orders")
            .setGroupId("billing")
            .setProperty("isolation.level", "read_committed")
            .setValueOnlyDeserializer(new SimpleStringSchema())
            .build();
        var orders = environment.fromSource(source, WatermarkStrategy.noWatermarks(), "orders")
            .transform("faults", Types.STRING, new Faults());
        // To find the transactions of an earlier run, the first sink probes ids, and the second one lists them.
        orders.sinkTo(sink(address, "billed", TransactionNamingStrategy.INCREMENTING));
        orders.sinkTo(sink(address, "ledger", TransactionNamingStrategy.POOLING));
        environment.executeAsync().getJobExecutionResult().whenComplete((result, error) -> {
            error.printStackTrace();
            Runtime.getRuntime().halt(1);
        });
        System.in.readAllBytes();
        Runtime.getRuntime().halt(0);
    }

    static KafkaSink<String> sink(String address, String topic, TransactionNamingStrategy naming) {
        var serializer = KafkaRecordSerializationSchema.<String>builder()
            .setTopic(topic)
            .setValueSerializationSchema(new SimpleStringSchema())
            .build();
        return KafkaSink.<String>builder()
            .setBootstrapServers(address)
            .setRecordSerializer(serializer)
            .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE)
            .setTransactionalIdPrefix(topic)
            .setTransactionNamingStrategy(naming)
            .build();
    }

    static Configuration configuration() throws Exception {
        var configuration = Configuration.fromMap(Map.of(
            "jobmanager.bind-host", "127.0.0.1",
            "taskmanager.bind-host", "127.0.0.1",
            "rest.bind-address", "127.0.0.1",
            "execution.checkpointing.interval", "500ms",
            "execution.checkpointing.min-pause", "500ms",
            "execution.checkpointing.dir", CHECKPOINTS.toUri().toString(),
            "execution.checkpointing.externalized-checkpoint-retention", "RETAIN_ON_CANCELLATION",
            // Only for the planned failure. A kill of the broker must not fail the job.
            "restart-strategy.type", "fixed-delay",
            "restart-strategy.fixed-delay.attempts", "1"));
        lastCheckpoint().ifPresent(path -> configuration.setString("execution.state-recovery.path", path.toString()));
        return configuration;
    }

    static Optional<Path> lastCheckpoint() throws Exception {
        try (var files = Files.walk(Files.createDirectories(CHECKPOINTS))) {
            return files.filter(file -> file.endsWith("_metadata"))
                .max(Comparator.comparingLong(file -> file.toFile().lastModified()));
        }
    }

    /**
     * Slows the orders down, and fails once in each process.
     * If the file `freeze` exists, the job completes its next checkpoint with orders, and never commits them.
     * The file `frozen` then has the number of that checkpoint.
     */
    static class Faults extends AbstractStreamOperator<String> implements OneInputStreamOperator<String, String> {
        static final AtomicInteger ORDERS = new AtomicInteger();
        /** The first task that reaches a checkpoint decides for all. */
        static final Map<Long, Boolean> FREEZES = new ConcurrentHashMap<>();
        boolean hasOrders;

        @Override
        public void processElement(StreamRecord<String> order) throws Exception {
            Thread.sleep(10);
            if (ORDERS.incrementAndGet() == 800) {
                throw new IllegalStateException("a planned failure");
            }
            hasOrders = true;
            output.collect(order);
        }

        @Override
        public void snapshotState(StateSnapshotContext context) throws Exception {
            long checkpoint = context.getCheckpointId();
            if (FREEZES.computeIfAbsent(checkpoint, id -> hasOrders && Files.exists(Path.of("freeze")))) {
                Files.writeString(Path.of("frozen"), Long.toString(checkpoint));
                // The sinks commit in this task's thread, and another thread completes the checkpoint.
                var mailbox = getContainingTask().getMailboxExecutorFactory().createExecutor(0);
                mailbox.execute(() -> Thread.sleep(Long.MAX_VALUE), "freeze");
            }
            hasOrders = false;
        }
    }
}
