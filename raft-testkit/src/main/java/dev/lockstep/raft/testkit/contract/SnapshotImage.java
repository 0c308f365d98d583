package dev.lockstep.raft.testkit.contract;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.spi.SnapshotSection;
import dev.lockstep.raft.spi.SnapshotStore;
import dev.lockstep.raft.spi.SnapshotWriter;
import java.io.ByteArrayOutputStream;
import java.io.IOException;

/** A snapshot's bytes, as another host would send them. */
record SnapshotImage(GroupId group, SnapshotMeta meta, SnapshotId id, Payload bytes) {
    static final int CHUNK_BYTES = 50_001;
    static final SnapshotStore.Content CONTENT =
            out -> {
                out.section(SnapshotSection.REPLICATED).write(Samples.payload(40).toByteArray());
                out.section(SnapshotSection.APPLICATION)
                        .write(Samples.payload(200_000).toByteArray());
            };

    static SnapshotImage of(GroupId group, long term, long index) throws IOException {
        SnapshotMeta meta = Samples.meta(term, index);
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        SnapshotWriter writer = new SnapshotWriter(out, group, meta);
        CONTENT.writeTo(writer);
        SnapshotId id = writer.finish();
        return new SnapshotImage(group, meta, id, Payload.wrap(out.toByteArray()));
    }

    SnapshotImage corrupted() {
        byte[] changed = bytes.toByteArray();
        changed[changed.length / 2] ^= 1;
        return new SnapshotImage(group, meta, id, Payload.wrap(changed));
    }

    void sendChunk(SnapshotStore store, int number) throws IOException {
        int offset = number * CHUNK_BYTES;
        int size = Math.min(CHUNK_BYTES, bytes.size() - offset);
        store.receive(group, id, offset, Payload.wrap(bytes.toByteArray(), offset, size));
    }

    void send(SnapshotStore store) throws IOException {
        for (int number = 0; number * CHUNK_BYTES < bytes.size(); number++) {
            sendChunk(store, number);
        }
    }

    SnapshotMeta prove(SnapshotStore store) throws IOException {
        for (int call = 0; call <= bytes.size(); call++) {
            SnapshotMeta published = store.prove(group, id);
            if (published != null) {
                return published;
            }
        }
        throw new AssertionError("SnapshotStore.prove must verify a further part in each call");
    }
}
