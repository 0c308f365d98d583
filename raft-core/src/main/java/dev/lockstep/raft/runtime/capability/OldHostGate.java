package dev.lockstep.raft.runtime.capability;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.turn.CoreLoop;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import org.slf4j.Logger;

/**
 * Refuses a host whose feature level shows that its release is too old, because the handshake of a
 * custom transport names no release. Its messages are dropped until its connection ends. A host
 * that does not respond is never refused, because a lossy link looks the same.
 *
 * <p>{@link #refuses} is thread-safe. The other methods are confined to the first core loop.
 */
public final class OldHostGate {
    private static final Logger LOG = Loggers.of(OldHostGate.class);

    /** A third of the time after which the finding of a refusal ends. */
    private static final long REPEAT_NANOS = Duration.ofSeconds(30).toNanos();

    private final CoreLoop loop;
    private final BiConsumer<NodeId, Fault> listener;
    private final Map<NodeId, Fault> refused = new ConcurrentHashMap<>();

    public OldHostGate(CoreLoop loop, BiConsumer<NodeId, Fault> listener) {
        this.loop = loop;
        this.listener = listener;
    }

    /** Returns whether a host's messages must be dropped. */
    public boolean refuses(NodeId node) {
        return refused.containsKey(node);
    }

    /** Examines the attributes that a host has sent on its current connection. */
    public void examine(NodeId node, Map<String, String> attributes) {
        if (HostCapabilities.in(attributes).featureLevel() < Releases.OLDEST_LEVEL) {
            Fault fault = Releases.refusal(node.value(), "");
            refused.put(node, fault);
            report(node, fault);
        }
    }

    /** Ends a refusal, because the host may have restarted on another release. */
    public void connectionChanged(NodeId node) {
        refused.remove(node);
    }

    @SuppressWarnings("ReferenceEquality") // a later refusal has its own timer
    private void report(NodeId node, Fault fault) {
        if (refused.get(node) == fault) {
            LOG.warn("Refusing the messages of {}: {}", node, fault);
            listener.accept(node, fault);
            long nextNanos = loop.clock().nanoTime() + REPEAT_NANOS;
            loop.loop().at(nextNanos, () -> loop.post(() -> report(node, fault)));
        }
    }
}
