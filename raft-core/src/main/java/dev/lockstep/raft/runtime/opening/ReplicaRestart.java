package dev.lockstep.raft.runtime.opening;

import dev.lockstep.raft.runtime.apply.StoreCondition;
import dev.lockstep.raft.runtime.group.GroupHandle;
import dev.lockstep.raft.runtime.group.GroupLifecycle;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.turn.GroupContext;
import org.slf4j.Logger;

/**
 * Reopens a replica whose durable store has failed for lack of file descriptors. Such a store may
 * have lost its unsynced commits, so it is opened again and the log replaces them, as after a
 * crash. Requests wait meanwhile.
 */
final class ReplicaRestart {
    private static final Logger LOG = Loggers.of(ReplicaRestart.class);
    private static final String WAITS =
            "its store opens once a file descriptor is free. Raise the limit of open files";

    private ReplicaRestart() {}

    /** Says why a replica is still opening, in the log once, and as its lack of a leader. */
    static void reportWait(GroupContext context, Throwable cause) {
        if (!WAITS.equals(context.view().noLeaderCause())) {
            context.view().noLeaderCause(WAITS);
            context.log().error(LOG, "Group {}: {}", context.group(), WAITS, cause);
        }
    }

    /**
     * Closes the replica before its failure can halt it, and opens the next one. Thread-safe.
     *
     * @param onFinished runs once the replica is closed and idle, or is left alone
     */
    static void start(
            GroupHandle handle,
            LoopPlacement.Assignment loops,
            Runnable reopen,
            Runnable onFinished) {
        GroupContext context = handle.context();
        GroupLifecycle lifecycle = handle.lifecycle();
        Runnable open =
                () -> {
                    onFinished.run();
                    if (!lifecycle.isStopped()) {
                        lifecycle.forgetReplica();
                        reopen.run();
                    }
                };
        Runnable close =
                () -> {
                    if (context.isClosing() || lifecycle.openReplica() == null) {
                        onFinished.run();
                        return;
                    }
                    context.log()
                            .warn(
                                    LOG,
                                    "The store of group {} lacked a file descriptor, and is opened"
                                            + " again once one is free. Raise the limit of open files",
                                    context.group());
                    lifecycle.closeForReset();
                    handle.catchUp().clear();
                    context.coreLoop()
                            .after(
                                    StoreCondition.RETRY_NANOS,
                                    () -> loops.whenIdle(() -> context.turn().post(open)));
                };
        context.turn().post(close);
    }
}
