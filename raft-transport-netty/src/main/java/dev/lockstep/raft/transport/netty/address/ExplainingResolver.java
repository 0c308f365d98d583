package dev.lockstep.raft.transport.netty.address;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.spi.PeerResolver;
import java.io.IOException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A resolver that can explain, for error messages, why it has no address for a node.
 *
 * @param explanation returns the suffix for such a message
 */
public record ExplainingResolver(PeerResolver delegate, Function<NodeId, String> explanation)
        implements PeerResolver {
    @Override
    public @Nullable PeerAddress resolve(NodeId node) throws IOException {
        return delegate.resolve(node);
    }

    /** Returns why the resolver returned null, or an empty string if it cannot say. */
    public static String explainAbsence(PeerResolver resolver, NodeId node) {
        return resolver instanceof ExplainingResolver explaining
                ? explaining.explanation.apply(node)
                : "";
    }
}
