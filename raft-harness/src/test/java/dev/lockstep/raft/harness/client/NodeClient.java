package dev.lockstep.raft.harness.client;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.JedisClientConfig;
import redis.clients.jedis.exceptions.JedisConnectionException;
import redis.clients.jedis.exceptions.JedisDataException;

/**
 * A client of one node. It connects on first use and reconnects after a connection loss. {@link
 * #run} never retries, so each command has exactly one {@link Outcome}.
 *
 * <p>Not thread-safe, except that any thread may call {@link #close}.
 */
public final class NodeClient implements AutoCloseable {
    /** Longer than the server's proposal timeout, so that the server times out first. */
    private static final Duration REPLY_TIMEOUT = Duration.ofSeconds(20);

    private static final Set<String> NOT_DONE =
            Set.of("CLUSTERDOWN", "DISKFULL", "OVERLOADED", "TRYAGAIN");
    private static final String UNKNOWN = "OUTCOMEUNKNOWN";

    private static final JedisClientConfig CONFIG =
            DefaultJedisClientConfig.builder()
                    .timeoutMillis((int) REPLY_TIMEOUT.toMillis())
                    .autoNegotiateProtocol(false)
                    .build();

    private final String node;
    private final int port;
    private volatile @Nullable Jedis connection;

    public NodeClient(String node, int port) {
        this.node = node;
        this.port = port;
    }

    /** Returns the node's name. */
    public String node() {
        return node;
    }

    /**
     * Runs one command.
     *
     * @throws JedisDataException if the server rejects the command as invalid, which is a bug in
     *     the test
     */
    public <T> Outcome<T> run(Function<Jedis, T> command) {
        Jedis connected;
        try {
            connected = connect();
        } catch (JedisConnectionException e) {
            return new Outcome.NotDone<>("the command was not sent: " + e.getMessage());
        }
        try {
            return new Outcome.Done<>(command.apply(connected));
        } catch (JedisConnectionException e) {
            close();
            return new Outcome.Unknown<>("the connection was lost: " + e.getMessage());
        } catch (JedisDataException e) {
            return outcomeOf(e);
        }
    }

    private static <T> Outcome<T> outcomeOf(JedisDataException error) {
        String text = String.valueOf(error.getMessage());
        String code = text.replaceFirst(" .*", "");
        if (NOT_DONE.contains(code)) {
            return new Outcome.NotDone<>(text);
        }
        if (code.equals(UNKNOWN)) {
            return new Outcome.Unknown<>(text);
        }
        throw error;
    }

    /** Retries a read-only command until it succeeds. */
    public <T> T read(Function<Jedis, T> command) throws InterruptedException {
        return Await.value(
                Await.DEFAULT_TIMEOUT,
                () -> node + " did not serve a read; last outcome: " + run(command),
                () -> run(command) instanceof Outcome.Done<T> done ? done.reply() : null);
    }

    /** Connects if necessary and returns whether there is a connection. */
    public boolean isConnected() {
        try {
            connect();
            return true;
        } catch (JedisConnectionException e) {
            return false;
        }
    }

    /** Returns the node's local status, or null if it does not respond. */
    public @Nullable NodeStatus status() {
        return run(jedis -> NodeStatus.parse(jedis.info("raft")))
                        instanceof Outcome.Done<NodeStatus> done
                ? done.reply()
                : null;
    }

    /** Returns the digest of the replica's state, or null if it does not respond. */
    public @Nullable StateDigest digest() {
        return command("RAFT.DIGEST") instanceof Outcome.Done<Object> done
                ? StateDigest.parse(done.reply())
                : null;
    }

    /** Runs a command that Jedis has no method for, such as RAFT.STATUS. */
    public Outcome<Object> command(String... words) {
        byte[] name = words[0].getBytes(StandardCharsets.US_ASCII);
        String[] rest = Arrays.copyOfRange(words, 1, words.length);
        return run(jedis -> jedis.sendCommand(() -> name, rest));
    }

    private Jedis connect() {
        Jedis connected = connection;
        if (connected == null) {
            connected = new Jedis(new HostAndPort("127.0.0.1", port), CONFIG);
            connection = connected;
        }
        return connected;
    }

    /** Closes the connection. The next command reconnects. */
    @Override
    public void close() {
        Jedis connected = connection;
        connection = null;
        if (connected != null) {
            try {
                connected.close();
            } catch (JedisConnectionException e) {
                // The connection was already broken.
            }
        }
    }
}
