package dev.lockstep.raft.coordination.client;

import dev.lockstep.raft.coordination.state.MapFormat;
import dev.lockstep.raft.coordination.state.MapTable;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.RaftGroup;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Proposes, while its replica leads, the deletion of keys whose TTL has passed. The command's own
 * timestamp decides which keys go, so a late or repeated one is harmless. Confined to the loop.
 */
public final class KeyReaper {
    private static final Logger LOG = LoggerFactory.getLogger(KeyReaper.class);
    private static final long CHECK_NANOS = 100_000_000;

    /** Lets other commands and the watches keep up while a backlog is deleted. */
    private static final long BATCH_PAUSE_NANOS = 5_000_000;

    private final Connection connection;
    private final RaftGroup group;
    private final MapTable maps;

    public KeyReaper(Connection connection, RaftGroup group, MapTable maps) {
        this.connection = connection;
        this.group = group;
        this.maps = maps;
    }

    /** Checks now, and then periodically until the connection closes. */
    public void run() {
        if (connection.isClosed()) {
            return;
        }
        if (!maps.hasExpiredKeys(group.logTimeMillis()) || group.status().role() != Role.LEADER) {
            connection.after(CHECK_NANOS, this::run);
            return;
        }
        connection.on(
                connection.propose(MapFormat.expire()),
                more ->
                        connection.after(
                                more.asLong() != 0 ? BATCH_PAUSE_NANOS : CHECK_NANOS, this::run),
                failure -> {
                    LOG.debug("An expiry of keys failed and will be repeated", failure);
                    connection.after(CHECK_NANOS, this::run);
                });
    }
}
