package dev.lockstep.raft.runtime;

import dev.lockstep.raft.core.RaftCore;
import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.WrittenLog;
import dev.lockstep.raft.spi.ReplicaWrite;

/** What one replica writes to the log, and what waits until it is durable. In its loop only. */
final class ReplicaWrites {
    private final GroupId group;
    private final Replica replica;
    private final RaftCore core;
    private final HostLoop host;
    private final GroupTurn turn;
    private final LogWriter.Lane lane;
    private final SyncGate gate = new SyncGate();

    /** Whether the core has something to do as soon as its disk has answered. */
    private boolean awaitsDisk = true;

    ReplicaWrites(GroupId group, Replica replica, RaftCore core, HostLoop host, GroupTurn turn) {
        this.group = group;
        this.replica = replica;
        this.core = core;
        this.host = host;
        this.turn = turn;
        this.lane = new LogWriter.Lane(host);
    }

    /**
     * @param sinceNanos when the batch began in which this was asked for
     */
    void persist(Effect.Persist effect, long sinceNanos) {
        SyncGate.Pass pending = gate.persist(effect.token());
        ReplicaWrite write =
                new ReplicaWrite(
                        group,
                        effect.founding(),
                        effect.hardState(),
                        effect.truncateFrom(),
                        effect.base(),
                        effect.copies(),
                        effect.entries());
        host.write(
                new LogWriter.Job(
                        write,
                        lane,
                        lane.told(),
                        sinceNanos,
                        () -> durable(pending),
                        log -> turn.add(() -> unwritten(log)),
                        fault -> turn.add(() -> replica.fail(fault))));
    }

    /** Keeps a message until all that was written before it is durable; false when it is. */
    boolean holdBack(Effect.Send send) {
        return gate.holdsBack(send);
    }

    void endOfTurn() {
        awaitsDisk = core.awaitsDisk();
    }

    /**
     * A sync has returned, and what waited for it leaves at once. The core is told before its next
     * event, and has no turn for that alone unless it waits for the disk itself.
     */
    private void durable(SyncGate.Pass done) {
        boolean awaited = awaitsDisk || turn.isDue(); // what came before is done first
        if (!awaited) {
            replica.messages.sendDurable(gate.open(done));
            host.flushSoon();
        }
        turn.add(
                new GroupTurn.Errand(turn) {
                    @Override
                    void perform() {
                        if (awaited) {
                            replica.messages.sendDurable(gate.open(done));
                        }
                        if (core.fault() == null) {
                            replica.step(new Event.Persisted(done.token));
                        }
                    }
                },
                awaited);
    }

    /** The disk had no room for a write, and took none that followed. */
    private void unwritten(WrittenLog log) {
        lane.tell();
        gate.clear();
        replica.step(new Event.Unwritten(log));
    }
}
