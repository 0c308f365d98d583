package dev.lockstep.raft.client.routing;

import dev.lockstep.raft.client.wire.Address;
import dev.lockstep.raft.client.wire.Request;
import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.transport.netty.tls.ClientPortTls;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A client's validated settings.
 *
 * @param plaintext whether plaintext is allowed beyond loopback. Together with {@code tls}, it is
 *     used until a host refuses it
 */
public record ClientSettings(
        ClusterId cluster,
        List<Address> seeds,
        @Nullable ClientPortTls tls,
        boolean plaintext,
        Request.Hello hello,
        Duration timeout) {}
