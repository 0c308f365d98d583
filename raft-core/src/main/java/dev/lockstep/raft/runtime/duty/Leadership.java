package dev.lockstep.raft.runtime.duty;

import dev.lockstep.raft.core.CoreStatus;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.runtime.admin.Waiter;
import dev.lockstep.raft.runtime.options.OptionsSource;
import dev.lockstep.raft.runtime.request.Completion;
import dev.lockstep.raft.runtime.turn.GroupContext;
import org.jspecify.annotations.Nullable;

/** What a {@link Duty} can see and do. Confined to the core loop unless noted. */
public interface Leadership extends OptionsSource {
    /** Returns the group's name, clock and logger. Thread-safe. */
    GroupContext context();

    /** Returns the core, for reading its indexes and the peers' progress. */
    CoreStatus core();

    /** Returns the lowest timestamp that an entry can get in this turn. */
    long logMillis();

    /** Runs a task in the group's next turn, and then the duties. Thread-safe. */
    void post(Runnable task);

    /** Delivers an event to the core. */
    void step(Event event);

    /**
     * Proposes an entry that no client waits for, regardless of the limits on admission. It is
     * dropped unless it is appended in this term.
     *
     * @param kind a kind {@linkplain EntryKind#isForClients that clients propose}. The core appends
     *     the others itself, when it is given an event with {@link #step}
     */
    void propose(EntryKind kind, Payload payload);

    /**
     * Proposes a scheduled command ahead of the clients' waiting commands, regardless of the limits
     * on admission.
     *
     * @return null, or the refusal of an invalid command, in which case the completion is not
     *     called
     */
    @Nullable NotDone proposeCommand(Payload command, Completion completion);

    void changeMembers(MembershipChange change, long untilNanos, Waiter<Configuration> waiter);
}
