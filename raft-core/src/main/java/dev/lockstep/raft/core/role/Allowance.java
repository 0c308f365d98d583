package dev.lockstep.raft.core.role;

import dev.lockstep.raft.model.RaftOptions;

/** The amount by which keep-alives may exceed a group's limits on bytes in flight. */
public final class Allowance {
    private static final long KEEP_ALIVE_BYTES = 256 << 10;

    private Allowance() {}

    /** Includes one payload, because an idle group accepts a command that exceeds a limit. */
    public static long bytes(RaftOptions options) {
        return KEEP_ALIVE_BYTES + options.maxPayloadBytes();
    }
}
