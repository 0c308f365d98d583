package dev.lockstep.raft.core;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.PersistToken;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.message.Resignation;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.ReplicaId;
import java.util.ArrayList;
import java.util.List;

/**
 * Collects effects between two drains. All changes to durable state are merged into one persist that is emitted first, so a message that waits for every earlier persist also waits for that one.
 */
final class Outbox {
    private final RaftCore core;
    private ArrayList<Effect> effects = new ArrayList<>();

    /**
     * The effects being drained. None runs twice, even if the runner throws.
     */
    private ArrayList<Effect> leaving = new ArrayList<>();

    private boolean hardStateChanged;
    private boolean foundingChanged;
    private boolean halted;

    Outbox(RaftCore core) {
        this.core = core;
    }

    void hardStateChanged() {
        hardStateChanged = true;
    }

    void foundingChanged() {
        foundingChanged = true;
    }

    /**
     * Releases unused capacity.
     */
    void shrink() {
        effects.trimToSize();
        leaving.trimToSize();
    }

    void add(Effect effect) {
        if (!halted) {
            effects.add(effect);
        }
    }

    /**
     * Sends a message once the current term is durable, so that a restart cannot undo that term.
     */
    void send(ReplicaId to, Message message) {
        add(new Effect.Send(to, message, !core.disk.termIsDurable()));
    }

    /**
     * Sends a message once all changes so far are durable: a vote, acknowledgement or vote request.
     */
    void sendDurably(ReplicaId to, Message message) {
        add(new Effect.Send(to, message, true));
    }

    /**
     * Discards all pending effects and ignores later ones: a halted replica must promise nothing.
     */
    void halt(Fault fault) {
        leaving.clear();
        effects.clear();
        effects.add(new Effect.Halt(fault));
        halted = true;
    }

    /**
     * Notifies the followers that their leader resigned. This promises nothing, so it works after a halt.
     */
    void resign(Followers followers) {
        int at = 0; // before a Halt effect, which must be last
        for (Progress follower : followers) {
            effects.add(
                    at++, new Effect.Send(follower.replica, new Resignation(core.term()), false));
        }
    }

    /**
     * Something is to be written though nothing has changed, to see whether the disk still does it.
     */
    void probeDisk() {
        hardStateChanged();
    }

    /**
     * Drops the messages that wait for a write that storage rejected. Raft tolerates their loss.
     */
    void writeAgain(boolean isFounded) {
        effects.removeIf(effect -> effect instanceof Effect.Send send && send.afterPersist());
        hardStateChanged |= core.term() > 0;
        foundingChanged |= isFounded;
    }

    /**
     * Runs all pending effects. If the runner steps the core, the new effects follow their own persist.
     */
    void drainTo(Effect.Runner runner) {
        do {
            persistBy(runner);
            ArrayList<Effect> none = leaving;
            leaving = effects;
            effects = none;
            try {
                for (int i = 0; i < leaving.size(); i++) {
                    leaving.get(i).runOn(runner);
                }
            } finally {
                leaving.clear();
            }
        } while (!effects.isEmpty());
    }

    private void persistBy(Effect.Runner runner) {
        boolean withheld = core.disk.withholdsEntries();
        List<Entry> copies = halted || withheld ? List.of() : core.repair.takeCopies();
        if (!halted
                && (hardStateChanged
                        || foundingChanged
                        || !copies.isEmpty()
                        || core.log.isCut()
                        || core.log.hasEntriesToGive() && !withheld)) {
            new Effect.Persist(
                            new PersistToken(
                                    core.term(),
                                    core.disk.writableLast(),
                                    core.hardState().longestPromiseNanos(),
                                    core.repair.handed()),
                            foundingChanged ? core.founding.held() : null,
                            hardStateChanged ? core.hardState() : null,
                            core.log.takeTruncation(),
                            core.log.takeBase(),
                            copies,
                            withheld ? List.of() : core.log.takeUnpersisted())
                    .runOn(runner);
            core.health.disk.asked(core.now());
            hardStateChanged = false;
            foundingChanged = false;
        }
    }
}
