package dev.lockstep.raft.config;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PeerAddress;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Checks the keys {@code founders} and {@code join} against the peers. */
final class FounderKeys {
    private static final Logger LOG = LoggerFactory.getLogger(FounderKeys.class);

    private FounderKeys() {}

    /**
     * Checks that the host could bootstrap or find a group. The check does not depend on the data
     * directory, so a mistake shows at the next start, and not only after the directory is lost.
     *
     * @throws IllegalArgumentException if it could not
     */
    static void check(Settings settings, NodeId self, List<PeerAddress> peers) {
        List<String> founders = List.of(settings.get("founders", Values::list, new String[0]));
        if (founders.isEmpty() && !settings.get("join", Values::bool, false)) {
            return;
        }
        List<String> listed = peers.stream().map(peer -> peer.node().value()).toList();
        List<String> unlisted = founders.stream().filter(node -> !listed.contains(node)).toList();
        Setting setting = settings.require(founders.isEmpty() ? "join" : "founders");
        if (founders.contains(self.value())) {
            if (!unlisted.isEmpty()) {
                throw new IllegalArgumentException(
                        setting
                                + " includes "
                                + unlisted.get(0)
                                + ", which is not among the peers "
                                + listed
                                + "; correct the name, or list it there even if it has left the cluster");
            }
        } else if (listed.size() == 1) {
            throw new IllegalArgumentException(
                    setting
                            + " keeps "
                            + self
                            + " from bootstrapping, but it has no other peer, so there is no cluster"
                            + " to join; add the members to peers, or name this node in founders");
        } else if (!unlisted.isEmpty()) {
            LOG.warn(
                    "{} includes {}, which are not among the peers {}. That is harmless if they have"
                            + " left the cluster; otherwise correct the founders or the peers",
                    setting,
                    unlisted,
                    listed);
        }
    }
}
