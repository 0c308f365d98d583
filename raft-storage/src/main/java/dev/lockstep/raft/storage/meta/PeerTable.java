package dev.lockstep.raft.storage.meta;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.spi.HostIdentity;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The latest boot of each peer directory.
 *
 * <p>A node's new directory does not evict its earlier ones. Otherwise a stale copy of an earlier
 * directory would be accepted as unknown. Each directory is checked on its own, because returning
 * to an earlier one with a later boot is harmless: the wrong disk was mounted in between.
 *
 * @param boots one per directory, least recently changed first
 */
public record PeerTable(List<HostIdentity> boots) {
    static final int MAX_COUNT = 1024;
    static final int MAX_PER_NODE = 8;
    public static final PeerTable EMPTY = new PeerTable(List.of());

    public PeerTable {
        boots = List.copyOf(boots);
    }

    boolean holds(HostIdentity peer) {
        return boots.contains(peer.withoutPast());
    }

    /** Returns the reason to refuse the boot, or null if it is acceptable. */
    @Nullable Fault conflictOf(HostIdentity peer) {
        for (HostIdentity seen : boots) {
            if (peer.isOfSameDirectory(seen)) {
                return peer.conflictWith(seen);
            }
        }
        return null;
    }

    /** Returns a table with the boot added, evicting the least recently changed at a limit. */
    public PeerTable with(HostIdentity peer) {
        List<HostIdentity> next = new ArrayList<>(boots);
        next.removeIf(peer::isOfSameDirectory);
        List<HostIdentity> ofNode =
                next.stream().filter(seen -> seen.node().equals(peer.node())).toList();
        if (ofNode.size() >= MAX_PER_NODE) {
            next.remove(ofNode.get(0));
        } else if (next.size() >= MAX_COUNT) {
            next.remove(0);
        }
        next.add(peer.withoutPast());
        return new PeerTable(next);
    }
}
