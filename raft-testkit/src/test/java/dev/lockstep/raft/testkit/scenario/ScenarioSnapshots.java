package dev.lockstep.raft.testkit.scenario;

import dev.lockstep.raft.core.event.SnapshotEvent;
import dev.lockstep.raft.core.event.SnapshotTask;
import dev.lockstep.raft.message.SnapshotChunk;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.model.SnapshotMeta;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One scenario node's snapshots: distinct ten-byte files that become durable on command. */
final class ScenarioSnapshots {
    private static final int BYTES = 10;

    private final int node;
    private final Map<SnapshotId, SnapshotMeta> files;
    private final TreeMap<Long, SnapshotId> published = new TreeMap<>();
    private final ArrayDeque<SnapshotTask> waiting = new ArrayDeque<>();
    private final Consumer<String> output;
    private final Sender sender;

    /** Sends a chunk. */
    interface Sender {
        void send(SnapshotTask.SendChunk work, SnapshotChunk chunk);
    }

    /**
     * Creates an empty store.
     *
     * @param files the metadata of all snapshot files in the scenario
     */
    ScenarioSnapshots(
            int node, Map<SnapshotId, SnapshotMeta> files, Consumer<String> output, Sender sender) {
        this.node = node;
        this.files = files;
        this.output = output;
        this.sender = sender;
    }

    @Nullable SnapshotMeta newest() {
        return published.isEmpty() ? null : files.get(published.lastEntry().getValue());
    }

    void restarted() {
        waiting.clear();
    }

    boolean isWaiting() {
        return !waiting.isEmpty();
    }

    /** Completes or fails the oldest pending write. */
    SnapshotEvent written(boolean well) {
        SnapshotTask work = waiting.removeFirst();
        if (work instanceof SnapshotTask.Take take) {
            if (!well) {
                return new SnapshotEvent.Failed(take.meta());
            }
            publish(new SnapshotId(take.meta().position(), BYTES, node), take.meta());
            return new SnapshotEvent.Taken(take.meta());
        }
        SnapshotTask.StoreChunk chunk = (SnapshotTask.StoreChunk) work;
        long end = chunk.offset() + chunk.bytes().size();
        if (!well) {
            return new SnapshotEvent.Unusable(chunk.id());
        }
        if (end < chunk.id().bytes()) {
            return new SnapshotEvent.Stored(chunk.id(), end);
        }
        SnapshotMeta meta = files.get(chunk.id());
        if (meta == null) {
            throw new IllegalArgumentException("no node has taken snapshot " + chunk.id());
        }
        publish(chunk.id(), meta);
        return new SnapshotEvent.Received(chunk.id(), meta);
    }

    private void publish(SnapshotId id, SnapshotMeta meta) {
        files.put(id, meta);
        published.put(id.position().index(), id);
    }

    void run(SnapshotTask task) {
        switch (task) {
            case SnapshotTask.Take take -> take(take);
            case SnapshotTask.Restore restore ->
                    output.accept("restore snapshot " + text(restore.meta()));
            case SnapshotTask.SendChunk chunk -> sendChunk(chunk);
            case SnapshotTask.StoreChunk chunk -> storeChunk(chunk);
            case SnapshotTask.Abandon _ -> output.accept("drop what was fetched of a snapshot");
            case SnapshotTask.Drop drop -> drop(drop);
            case SnapshotTask.WantCopyTurn _, SnapshotTask.WarnOfLag _ -> {}
        }
    }

    private void take(SnapshotTask.Take work) {
        waiting.add(work);
        output.accept("take snapshot " + text(work.meta()));
    }

    private static String text(SnapshotMeta meta) {
        return meta.position()
                + " configuration="
                + meta.configurationIndex()
                + " voters="
                + meta.membership().voters().stream().map(EffectText::node).toList();
    }

    private void sendChunk(SnapshotTask.SendChunk work) {
        SnapshotId id = published.get(work.position().index());
        boolean fits = id != null && (work.wanted() == null || work.wanted().equals(id));
        int size = (int) Math.min(work.maxBytes(), BYTES - work.offset());
        sender.send(
                work,
                fits
                        ? new SnapshotChunk(
                                id, work.offset(), Payload.of("0123456789".substring(0, size)))
                        : SnapshotChunk.NONE);
    }

    private void storeChunk(SnapshotTask.StoreChunk work) {
        waiting.add(work);
        output.accept(
                "store "
                        + work.bytes().size()
                        + " bytes at "
                        + work.offset()
                        + " of snapshot "
                        + work.id());
    }

    private void drop(SnapshotTask.Drop work) {
        LogPosition position = work.position();
        output.accept("drop snapshot " + position);
        published.remove(position.index());
    }
}
