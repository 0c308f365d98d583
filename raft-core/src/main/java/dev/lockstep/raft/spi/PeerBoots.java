package dev.lockstep.raft.spi;

import dev.lockstep.raft.model.Fault;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Durably records the latest boot seen of each peer's directory. This detects a directory that was
 * replaced by a copy made before that boot.
 */
@FunctionalInterface
public interface PeerBoots {
    /** An implementation that records nothing and accepts every peer. */
    PeerBoots NONE = (peer, callback) -> callback.accept(null);

    /**
     * Checks and records a peer's boot. Must be thread-safe and must not block.
     *
     * @param peer the identity from the peer's handshake
     * @param callback called exactly once, on any thread and possibly before this method returns;
     *     it must not block. It receives {@code null} once the boot is durably recorded. Otherwise
     *     it receives the reason to refuse the peer's messages: a fault from {@link
     *     HostIdentity#conflictWith}, or {@code STORAGE_FAILED} if the boot could not be recorded
     */
    void meet(HostIdentity peer, Consumer<@Nullable Fault> callback);
}
