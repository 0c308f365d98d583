package dev.lockstep.raft.runtime.request;

import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.AccessPolicy;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A state machine that divides its quotas among the remote clients that have an access policy. */
public interface SharedQuotaMachine {
    /**
     * Reserves the space that a command needs in its client's share, before it enters the log.
     * Called on any thread.
     *
     * @param policies the client's policies, which have admitted the command
     * @return the action to run once the command has failed or this replica has applied it, or null
     *     if nothing was reserved
     * @throws NotDone if the command does not fit
     */
    @Nullable Runnable reserve(List<AccessPolicy> policies, Payload command);
}
