import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.Gson;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import redis.clients.jedis.JedisPool;
import redis.clients.jedis.exceptions.JedisException;

/** Jedis: threads share a pool. */
public class Client {
    static Object plain(Object reply) {
        if (reply instanceof byte[] bytes) return new String(bytes, UTF_8);
        if (reply instanceof Map.Entry<?, ?> entry) return plain(entry.getValue());
        return reply instanceof List<?> list ? list.stream().map(Client::plain).toList() : reply;
    }

    static Object[] call(JedisPool pool, String[] words) {
        try (var client = pool.getResource()) {
            var result = client.sendCommand(words[1]::getBytes, Arrays.copyOfRange(words, 2, words.length));
            return new Object[] {words[0], null, plain(result)};
        } catch (JedisException error) {
            return new Object[] {words[0], error.toString(), null};
        }
    }

    public static void main(String[] arguments) {
        var pool = new JedisPool("127.0.0.1", Integer.parseInt(arguments[0]));
        var out = new PrintStream(System.out, true, UTF_8);
        var json = new Gson();
        new BufferedReader(new InputStreamReader(System.in, UTF_8)).lines()
            .forEach(line -> new Thread(() -> out.println(json.toJson(call(pool, line.split("\t"))))).start());
    }
}
