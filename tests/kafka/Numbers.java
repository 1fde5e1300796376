import java.util.*;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.source.*;

/** A source for Kafka Connect. It counts into the topic `numbers`, from where the worker says that it has stopped. */
public class Numbers extends SourceConnector {
    public String version() { return "1"; }
    public ConfigDef config() { return new ConfigDef(); }
    public Class<Counting> taskClass() { return Counting.class; }
    public List<Map<String, String>> taskConfigs(int most) { return List.of(Map.of()); }
    public void start(Map<String, String> settings) {}
    public void stop() {}

    public static class Counting extends SourceTask {
        static final Map<String, String> SOURCE = Map.of("source", "numbers");
        long next;

        public String version() { return "1"; }
        public void stop() {}

        public void start(Map<String, String> settings) {
            var position = context.offsetStorageReader().offset(SOURCE);
            next = position == null ? 0 : (Long) position.get("next");
        }

        public List<SourceRecord> poll() throws InterruptedException {
            Thread.sleep(5);
            String value = Long.toString(next++);
            return List.of(new SourceRecord(SOURCE, Map.of("next", next), "numbers", Schema.STRING_SCHEMA, value));
        }
    }
}
