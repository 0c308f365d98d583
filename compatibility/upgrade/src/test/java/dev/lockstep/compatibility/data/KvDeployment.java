package dev.lockstep.compatibility.data;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.lockstep.raft.harness.client.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.exceptions.JedisException;

/** The KV server in its own process. A step is {@code start}, {@code stop} or a Redis command. */
final class KvDeployment extends Deployment {
    private Process server;
    private Jedis client;

    KvDeployment(Path directory, String cluster) {
        super(directory, cluster);
    }

    @Override
    String perform(String verb, String arguments) throws Exception {
        switch (verb) {
            case "start" -> start();
            case "stop" -> stop();
            default -> {
                String[] words = arguments.isEmpty() ? new String[0] : arguments.split(" ", -1);
                Object reply = client.sendCommand(() -> verb.getBytes(UTF_8), words);
                return verb.equals("KEYS")
                        ? texts((List<?>) reply).stream().sorted().toList().toString()
                        : text(reply);
            }
        }
        return "";
    }

    private void start() throws IOException, InterruptedException {
        Path log = directory.resolve("server.log");
        server =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-Xmx256m",
                                "-XX:TieredStopAtLevel=1",
                                "-cp",
                                System.getProperty("java.class.path"),
                                "dev.lockstep.examples.kv.Server",
                                "--cluster=" + cluster,
                                "--node=n1",
                                "--peers=n1=" + address("peer"),
                                "--data=" + directory.resolve("n1/raft"),
                                "--redis-port=" + port("redis"),
                                "--segment-bytes=4194304",
                                "--kept-log-bytes=0",
                                "--exit-with-stdin")
                        .redirectErrorStream(true)
                        .redirectOutput(log.toFile())
                        .start();
        Await.until(
                () -> "the server does not answer; see " + log,
                () -> !server.isAlive() || connects());
        if (!server.isAlive()) {
            throw new AssertionError(Files.readString(log));
        }
    }

    private boolean connects() {
        try {
            client = new Jedis("127.0.0.1", port("redis"), 60_000);
            client.dbSize();
            return true;
        } catch (JedisException notYet) {
            disconnect();
            return false;
        }
    }

    private static List<String> texts(List<?> replies) {
        return replies.stream().map(KvDeployment::text).toList();
    }

    private static String text(Object reply) {
        if (reply instanceof List<?> list) {
            return texts(list).toString();
        }
        return reply instanceof byte[] bytes ? new String(bytes, UTF_8) : String.valueOf(reply);
    }

    private void disconnect() {
        if (client != null) {
            client.close();
            client = null;
        }
    }

    @Override
    void stop() {
        disconnect();
        if (server != null) {
            server.destroyForcibly().onExit().join();
        }
    }
}
