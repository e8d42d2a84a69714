import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.json.JSONArray;
import org.json.JSONObject;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.JedisPool;
import redis.clients.jedis.JedisPoolConfig;

/** The workload `register` on one JedisPool. A single command takes no time limit. */
public class Adapter {
    static final int THREADS = 4;
    static final int CONNECTIONS = 2;

    static JSONObject perform(JedisPool pool, JSONObject op, String cas) {
        String key = op.get("key").toString();
        JSONObject answer = new JSONObject().put("type", "ok");
        String typeOfError = "fail";
        try (Jedis jedis = pool.getResource()) {
            typeOfError = "info";
            switch (op.getString("f")) {
                case "read" -> {
                    String value = jedis.get(key);
                    answer.put("value", value == null ? JSONObject.NULL : Long.valueOf(value));
                }
                case "write" -> jedis.set(key, op.get("value").toString());
                default -> {
                    JSONArray values = op.getJSONArray("value");
                    if ((Long) jedis.eval(cas, 1, key, values.get(0).toString(), values.get(1).toString()) == 0) {
                        answer.put("type", "fail");
                    }
                }
            }
        } catch (RuntimeException error) {
            return new JSONObject().put("type", typeOfError).put("error", error.toString());
        }
        return answer;
    }

    public static void main(String[] arguments) throws Exception {
        String cas = Files.readString(Path.of(System.getenv("OCTO_FILES"), "cas.lua"));
        JedisPoolConfig config = new JedisPoolConfig();
        config.setMaxTotal(CONNECTIONS);
        config.setJmxEnabled(false); // JMX is slow to start.
        JedisPool pool = null;
        ExecutorService threads = Executors.newFixedThreadPool(THREADS);
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = input.readLine()) != null;) {
            JSONObject op = new JSONObject(line);
            if (pool == null) {
                pool = new JedisPool(config, op.getString("node"), 6379);
            }
            JedisPool shared = pool;
            threads.execute(() -> System.out.println(perform(shared, op, cas).put("id", op.get("id"))));
        }
        threads.shutdown();
    }
}
