package dev.lockstep.raft.runtime.plugin;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.PeerBoots;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Checks boots against those that this process has seen, for a store that records none. */
public final class RememberedBoots implements PeerBoots {
    private final Map<Directory, HostIdentity> latest = new HashMap<>();

    private record Directory(NodeId node, UUID incarnation) {}

    @Override
    public void meet(HostIdentity peer, Consumer<@Nullable Fault> callback) {
        callback.accept(check(peer));
    }

    private synchronized @Nullable Fault check(HostIdentity peer) {
        Directory directory = new Directory(peer.node(), peer.incarnation());
        HostIdentity seen = latest.get(directory);
        // A copy starts with boot 2 or later. Only a store that does not count repeats boot 1.
        Fault conflict = seen == null || seen.boot() <= 1 ? null : peer.conflictWith(seen);
        if (conflict == null) {
            latest.put(directory, peer.withoutPast());
        }
        return conflict;
    }
}
