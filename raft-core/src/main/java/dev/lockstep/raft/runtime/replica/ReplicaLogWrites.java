package dev.lockstep.raft.runtime.replica;

import dev.lockstep.raft.core.CoreStatus;
import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.core.event.PersistToken;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.WrittenLog;
import dev.lockstep.raft.runtime.log.GroupCommitWriter;
import dev.lockstep.raft.runtime.log.SyncGate;
import dev.lockstep.raft.runtime.turn.CoreDriver;
import dev.lockstep.raft.runtime.turn.CoreLoop;
import dev.lockstep.raft.runtime.turn.GroupTurn;
import dev.lockstep.raft.spi.ReplicaWrite;
import java.util.List;

/**
 * Submits a replica's log writes, and releases the messages that wait for them. Confined to the
 * core loop.
 */
final class ReplicaLogWrites extends GroupCommitWriter.Lane {
    private final GroupId group;
    private final CoreDriver driver;
    private final ReplicaMessages messages;
    private final CoreStatus core;
    private final CoreLoop loop;
    private final GroupTurn turn;
    private final SyncGate gate;

    /** Whether the core needs to learn of a completed sync immediately. */
    private boolean awaitsDisk = true;

    ReplicaLogWrites(GroupId group, CoreDriver driver, ReplicaMessages messages, GroupTurn turn) {
        super(turn.loop());
        this.group = group;
        this.driver = driver;
        this.messages = messages;
        this.core = driver.core();
        this.loop = turn.loop();
        this.turn = turn;
        this.gate = new SyncGate(loop.shared().heldMessages());
    }

    /** Submits a write. {@code sinceNanos} is the start of the drain that produced it. */
    void persist(Effect.Persist effect, long sinceNanos) {
        ReplicaWrite write =
                new ReplicaWrite(
                        group,
                        effect.founding(),
                        effect.hardState(),
                        effect.truncateFrom(),
                        effect.base(),
                        effect.copies(),
                        effect.entries());
        loop.write(
                new GroupCommitWriter.Job(
                        write, this, seenRefusals(), sinceNanos, gate.persist(), effect.token()));
    }

    /** Holds a message until all earlier writes are durable. Returns false if they already are. */
    boolean holdBack(Effect.Send send) {
        return gate.holdsBack(send);
    }

    /** Called when the replica has closed or halted. */
    void releaseMemory() {
        gate.releaseMemory();
    }

    /**
     * Records whether the next sync must give the replica a turn.
     *
     * @param awaitsMemory whether a group needs the memory that the sync releases
     */
    void updateAwaitsDisk(boolean awaitsMemory) {
        awaitsDisk = core.awaitsDisk() || awaitsMemory;
    }

    /**
     * Sends the messages that waited for a sync. The core learns of the sync before its next event,
     * but gets a turn for it only if it is waiting for the disk.
     */
    @Override
    public void durable(GroupCommitWriter.Job job) {
        // The task may wait for long, so it must not keep the job's entries reachable.
        long number = job.number();
        PersistToken token = job.token();
        boolean awaited = awaitsDisk || turn.isDue(); // earlier tasks must run first
        if (!awaited) {
            sendHeld(number);
            loop.flushSoon();
        }
        turn.add(
                new GroupTurn.Task(turn) {
                    @Override
                    public void perform() {
                        if (awaited) {
                            sendHeld(number);
                        }
                        if (core.fault() == null) {
                            driver.step(new Event.Persisted(token));
                        }
                    }
                },
                awaited);
    }

    private void sendHeld(long write) {
        List<Effect.Send> released = gate.open(write);
        if (!released.isEmpty()) {
            messages.sendDurable(released);
        }
    }

    @Override
    public void refused(WrittenLog log) {
        turn.add(() -> unwritten(log));
    }

    @Override
    public void invalid(Fault fault) {
        turn.add(() -> driver.step(new Event.Failed(fault)));
    }

    /** Handles a write that was refused by a full disk, together with all later writes. */
    private void unwritten(WrittenLog log) {
        acknowledgeRefusal();
        gate.clear();
        driver.step(new Event.WriteRefused(log));
    }
}
