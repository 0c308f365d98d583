package dev.lockstep.raft.runtime.replica;

import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.turn.GroupContext;
import java.time.Duration;
import org.slf4j.Logger;

/**
 * Logs why a group has no leader, for calls that have no deadline and so no exception to carry the
 * cause. Its timer does not keep a closed replica reachable. Confined to the core loop.
 */
final class LeaderWaitWarning {
    private static final Logger LOG = Loggers.of(LeaderWaitWarning.class);

    private final GroupContext context;
    private boolean isSet;

    LeaderWaitWarning(GroupContext context) {
        this.context = context;
    }

    /** Warns after the delay if there is still no leader, unless a warning is already scheduled. */
    void start(Duration delay) {
        if (!isSet) {
            isSet = true;
            context.coreLoop().after(delay.toNanos(), () -> context.turn().post(this::warn));
        }
    }

    private void warn() {
        isSet = false;
        String cause = context.view().noLeaderCause();
        if (cause != null && context.refusal() == null) {
            context.log().warn(LOG, "{} is waiting for a leader: {}", context.group(), cause);
        }
    }
}
