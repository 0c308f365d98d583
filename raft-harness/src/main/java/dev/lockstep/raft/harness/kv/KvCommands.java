package dev.lockstep.raft.harness.kv;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.ClientSetInfoConfig;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.exceptions.JedisException;
import redis.clients.jedis.util.SafeEncoder;

/** Sends single commands to the key-value server, each on a new connection. */
final class KvCommands {
    private KvCommands() {}

    /** Returns the reply, with strings decoded. An error reply is thrown. */
    static @Nullable Object send(
            InetSocketAddress node, Duration timeout, String command, String... arguments)
            throws IOException {
        var config =
                DefaultJedisClientConfig.builder()
                        .timeoutMillis(Math.toIntExact(timeout.toMillis()))
                        .autoNegotiateProtocol(false)
                        .clientSetInfoConfig(ClientSetInfoConfig.DISABLED)
                        .build();
        try (Jedis jedis =
                new Jedis(new HostAndPort(node.getHostString(), node.getPort()), config)) {
            return SafeEncoder.encodeObject(
                    jedis.sendCommand(() -> SafeEncoder.encode(command), arguments));
        } catch (JedisException e) {
            throw new IOException(command + " failed: " + e.getMessage(), e);
        }
    }

    /** Returns a value from a reply of alternating names and values. */
    static Object field(@Nullable Object reply, String name) throws IOException {
        if (reply instanceof List<?> fields) {
            for (int i = 0; i + 1 < fields.size(); i += 2) {
                if (name.equals(fields.get(i))) {
                    return fields.get(i + 1);
                }
            }
        }
        throw new IOException("the reply has no field '" + name + "': " + reply);
    }
}
