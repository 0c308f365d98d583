package dev.lockstep.raft.harness.kv;

import dev.lockstep.raft.harness.history.Request;
import dev.lockstep.raft.harness.history.Response;
import dev.lockstep.raft.harness.workload.Client;
import dev.lockstep.raft.harness.workload.Workload;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import redis.clients.jedis.ClientSetInfoConfig;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.exceptions.JedisConnectionException;
import redis.clients.jedis.exceptions.JedisDataException;

/** Runs the built-in workloads against one node of the key-value server, through Jedis. */
public final class KvClient implements Client {
    /** The errors with which the server promises that a command was not applied. */
    private static final Set<String> NOT_APPLIED =
            Set.of("CLUSTERDOWN", "DISKFULL", "OVERLOADED", "TRYAGAIN");

    private final Jedis jedis;

    /**
     * Connects to a node.
     *
     * @throws IOException if the node is unreachable
     */
    public KvClient(InetSocketAddress address, Duration timeout) throws IOException {
        // Without a handshake, a request is already waiting when a paused leader resumes.
        var config =
                DefaultJedisClientConfig.builder()
                        .timeoutMillis(Math.toIntExact(timeout.toMillis()))
                        .autoNegotiateProtocol(false)
                        .clientSetInfoConfig(ClientSetInfoConfig.DISABLED)
                        .build();
        try {
            jedis = new Jedis(new HostAndPort(address.getHostString(), address.getPort()), config);
        } catch (JedisConnectionException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    @Override
    public Response invoke(Request request) throws IOException {
        try {
            if (request.workload().equals("bank")) {
                return new KvBank(jedis, request.key()).invoke(request);
            }
            return Response.ok(request.isRead() ? read(request) : write(request));
        } catch (JedisConnectionException e) {
            throw new IOException(e.getMessage(), e);
        } catch (JedisDataException e) {
            String error = String.valueOf(e.getMessage());
            String code = error.split(" ", 2)[0];
            if (NOT_APPLIED.contains(code)) {
                return Response.failed(error);
            }
            if (code.equals("OUTCOMEUNKNOWN")) {
                return Response.unknown(error);
            }
            throw e;
        }
    }

    private String read(Request request) {
        return switch (request.workload()) {
            case "set" -> readSet(request.key());
            case "counter" -> Objects.requireNonNullElse(jedis.get(request.key()), "0");
            default -> Objects.requireNonNullElse(jedis.get(request.key()), "");
        };
    }

    /** The server has no set type, so each element is a key, and one atomic MGET reads them all. */
    private String readSet(String key) {
        String[] elements =
                IntStream.rangeClosed(1, Workload.WRITES_PER_KEY)
                        .mapToObj(element -> key + ":" + element)
                        .toArray(String[]::new);
        return jedis.mget(elements).stream()
                .filter(Objects::nonNull)
                .collect(Collectors.joining(" "));
    }

    private String write(Request request) {
        String key = request.key();
        String argument = request.arguments().get(0);
        return switch (request.function()) {
            case "write" -> jedis.set(key, argument);
            case "cas" ->
                    Boolean.toString(compareAndSet(key, argument, request.arguments().get(1)));
            case "increment" -> Long.toString(jedis.incrBy(key, Long.parseLong(argument)));
            case "add" -> jedis.set(key + ":" + argument, argument);
            case "append" -> Long.toString(jedis.append(key, argument));
            default ->
                    throw new IllegalArgumentException(
                            "the key-value server has no command for " + request);
        };
    }

    private boolean compareAndSet(String key, String expected, String value) {
        return (Long)
                        jedis.sendCommand(
                                () -> "CAS".getBytes(StandardCharsets.US_ASCII),
                                key,
                                expected,
                                value)
                == 1;
    }

    @Override
    public void close() throws IOException {
        try {
            jedis.close();
        } catch (JedisConnectionException e) {
            throw new IOException(e.getMessage(), e);
        }
    }
}
