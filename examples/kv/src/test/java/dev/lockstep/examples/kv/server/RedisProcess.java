package dev.lockstep.examples.kv.server;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.lockstep.examples.kv.TestPorts;
import dev.lockstep.examples.kv.demo.RespClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;

/** A redis-server with one database on a free loopback port. */
record RedisProcess(Process process, int port) implements AutoCloseable {
    /** Without Redis 7.0, skips the test, or fails it in CI. Other versions reply differently. */
    static RedisProcess start(Path directory) throws IOException, InterruptedException {
        boolean installed =
                CommandLineTools.isInstalled("redis-server")
                        && CommandLineTools.run("redis-server", "--version").contains(" v=7.0.");
        assumeTrue(
                installed || "true".equals(System.getenv("CI")),
                "redis-server 7.0 is not on the PATH");
        assertTrue(installed, "CI requires redis-server 7.0 on the PATH");
        int port = TestPorts.reserve(1).get(0);
        Path log = directory.resolve("redis.log");
        Files.writeString(
                directory.resolve("redis.conf"),
                "bind 127.0.0.1\nsave ''\nrdbcompression no\ndatabases 1\nport " + port);
        Process process =
                new ProcessBuilder("redis-server", "redis.conf")
                        .directory(directory.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(log.toFile())
                        .start();
        RedisProcess redis = new RedisProcess(process, port);
        try {
            Awaitility.await().ignoreExceptions().untilAsserted(() -> redis.connect().close());
            return redis;
        } catch (ConditionTimeoutException e) {
            redis.close();
            throw new IOException("redis-server did not start: " + Files.readString(log), e);
        }
    }

    RespClient connect() throws IOException {
        return RespClient.connect(port, Duration.ofSeconds(30));
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
