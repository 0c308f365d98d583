package dev.lockstep.raft.runtime.replica;

import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.message.SnapshotChunk;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.PeerProgress;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.SnapshotTransfer;
import dev.lockstep.raft.runtime.snapshot.SnapshotOwner;
import dev.lockstep.raft.runtime.snapshot.Uploads;
import dev.lockstep.raft.runtime.turn.CoreDriver;
import dev.lockstep.raft.runtime.turn.GroupTurn;
import dev.lockstep.raft.runtime.turn.ReplicaSender;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Connects a replica's snapshot tasks to its core and its peers. */
final class ReplicaSnapshotOwner implements SnapshotOwner {
    private final CoreDriver driver;
    private final GroupTurn turn;
    private final ReplicaSender sender;
    private final ApplyTracker applyTracker;

    /** Allocated on use, to keep idle groups small. */
    private @Nullable Uploads uploads;

    ReplicaSnapshotOwner(
            CoreDriver driver, GroupTurn turn, ReplicaSender sender, ApplyTracker applyTracker) {
        this.driver = driver;
        this.turn = turn;
        this.sender = sender;
        this.applyTracker = applyTracker;
    }

    @Override
    public RaftOptions options() {
        return driver.options();
    }

    @Override
    public void post(Runnable task) {
        turn.post(task);
    }

    @Override
    public void step(Event event) {
        driver.step(event);
        driver.publishIndexes(); // the calls that wait for a snapshot complete next
    }

    @Override
    public void runAfter(Runnable task, long nanos) {
        turn.loop().after(nanos, task);
    }

    @Override
    public boolean isDownloading() {
        return driver.core().snapshotDownload() != null;
    }

    @Override
    public void fail(Fault fault) {
        driver.step(new Event.Failed(fault));
    }

    @Override
    public void restored(long index) {
        applyTracker.applied(index);
    }

    @Override
    public void sendChunk(ReplicaId to, SnapshotChunk chunk, Message encoded) {
        if (!driver.isStopped()) {
            if (uploads == null) {
                uploads =
                        new Uploads(
                                driver.core().self().node(), driver.options().electionTimeout());
            }
            if (sender.sendSoon(to, encoded)) {
                uploads.sent(to.node(), chunk, turn.loop().clock().nanoTime());
            }
        }
    }

    /** Returns the snapshots that this replica is sending or receiving. */
    List<SnapshotTransfer> transfers(List<PeerProgress> peers) {
        List<SnapshotTransfer> transfers = new ArrayList<>();
        if (uploads != null) {
            transfers.addAll(uploads.active(peers, turn.loop().clock().nanoTime()));
        }
        SnapshotTransfer download = driver.core().snapshotDownload();
        if (download != null) {
            transfers.add(download);
        }
        return transfers;
    }
}
