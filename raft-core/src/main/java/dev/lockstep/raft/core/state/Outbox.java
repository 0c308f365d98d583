package dev.lockstep.raft.core.state;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.SnapshotTask;
import dev.lockstep.raft.core.event.Ticket;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.message.Resignation;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Collects effects between two drains. All changes to durable state are merged into one persist
 * that is emitted first, so a message that waits for every earlier persist also waits for that one.
 */
public final class Outbox {
    /** Emits one persist for all unsubmitted changes, if there are any. */
    public interface PersistSource {
        void emitPersist(Effect.Runner runner);
    }

    private static final int FIRST_CAPACITY = 4;

    private static final UUID UNKNOWN = new UUID(0, 0);

    private final TermState terms;

    /** The pending effects, or null. */
    private Effect @Nullable [] effects;

    /** Whether that array is being drained, so that further effects need another. */
    private boolean isDraining;

    private int count;

    /** The admissions that continue the last effect, and are not yet included in its count. */
    private int furtherAdmitted;

    private boolean halted;

    public Outbox(TermState terms) {
        this.terms = terms;
    }

    /** Releases unused capacity. */
    public void shrink() {
        if (count == 0) {
            effects = null;
        }
    }

    public void add(Effect effect) {
        if (!halted) {
            insert(count, effect);
        }
    }

    /** Reports an appended proposal, as part of the last effect if it continues that. */
    @SuppressWarnings("ReferenceEquality") // an equal ticket identifies a single proposal
    public void admitted(Ticket ticket, Entry entry) {
        if (ticket == Ticket.IN_ORDER
                && effects != null
                && count > 0
                && effects[count - 1] instanceof Effect.Admitted run
                && run.ticket() == ticket
                && run.at().term() == entry.term()
                && run.at().index() + run.count() + furtherAdmitted == entry.index()) {
            furtherAdmitted++;
        } else {
            add(new Effect.Admitted(ticket, entry.position()));
        }
    }

    private void countAdmitted() {
        if (furtherAdmitted > 0 && effects != null) {
            Effect.Admitted run = (Effect.Admitted) effects[count - 1];
            effects[count - 1] =
                    new Effect.Admitted(run.ticket(), run.at(), run.count() + furtherAdmitted);
        }
        furtherAdmitted = 0;
    }

    private void insert(int at, Effect effect) {
        countAdmitted();
        Effect[] all = isDraining ? null : effects;
        isDraining = false;
        if (all == null || count == all.length) {
            all = all == null ? new Effect[FIRST_CAPACITY] : Arrays.copyOf(all, 2 * count);
            effects = all;
        }
        if (at < count) {
            System.arraycopy(all, at, all, at + 1, count - at);
        }
        all[at] = effect;
        count++;
    }

    /**
     * Sends a message once the current term is durable, so that a restart cannot undo that term.
     */
    public void send(ReplicaId to, Message message) {
        add(new Effect.Send(to, message, !terms.isDurable()));
    }

    /**
     * Sends a message once all changes so far are durable: a vote, acknowledgement or vote request.
     */
    public void sendDurably(ReplicaId to, Message message) {
        add(new Effect.Send(to, message, true));
    }

    /**
     * Discards all pending effects and ignores later ones: a halted replica must promise nothing.
     */
    public void halt(Fault fault) {
        effects = null;
        count = 0;
        insert(0, new Effect.Halt(fault));
        halted = true;
    }

    /**
     * Notifies the followers that their leader resigned. This promises nothing, so it works after a
     * halt.
     */
    public void resign(List<ReplicaId> followers) {
        int at = 0; // before a Halt effect, which must be last
        for (ReplicaId follower : followers) {
            insert(at++, new Effect.Send(follower, new Resignation(terms.current()), false));
        }
    }

    /** Sends a message that promises nothing from a halted replica. */
    public void sendAfterHalt(ReplicaId to, Message message) {
        insert(0, new Effect.Send(to, message, false)); // a Halt effect must be last
    }

    /**
     * Drops the messages that wait for a write that storage rejected. Raft tolerates their loss.
     */
    public void dropDurableSends() {
        countAdmitted();
        Effect[] all = effects;
        int before = count;
        effects = null;
        count = 0;
        for (int i = 0; all != null && i < before; i++) {
            if (!(all[i] instanceof Effect.Send send && send.afterPersist())) {
                insert(count, all[i]);
            }
        }
    }

    /**
     * Runs all pending effects. If the runner steps the core, the new effects follow their own
     * persist.
     */
    public void drainTo(Effect.Runner runner, PersistSource changes) {
        do {
            if (!halted) {
                changes.emitPersist(runner);
            }
            runPending(runner);
        } while (count > 0);
    }

    /** No effect runs twice, even if the runner throws, and none runs after a halt discarded it. */
    private void runPending(Effect.Runner runner) {
        countAdmitted();
        Effect[] draining = effects;
        int end = count;
        if (draining == null || end == 0) {
            return;
        }
        isDraining = true;
        count = 0;
        boolean wasHalted = halted;
        for (int i = 0; i < end && halted == wasHalted; i++) {
            draining[i].runOn(runner);
        }
        if (isDraining) {
            isDraining = false;
            Arrays.fill(draining, 0, end, null);
        }
    }

    /** Returns an address for whichever replica runs on the node; messages are routed by node. */
    public static ReplicaId anyOn(NodeId node) {
        return new ReplicaId(node, UNKNOWN);
    }

    public void request(SnapshotTask task) {
        add(new Effect.Snapshots(task));
    }
}
