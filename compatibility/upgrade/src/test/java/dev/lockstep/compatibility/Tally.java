package dev.lockstep.compatibility;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;

/**
 * Counts the commands of each writer. A command is the writer's name, and its response is the new
 * count.
 */
final class Tally implements StateMachine {
    static final String GROUP = "tally";

    private final Map<String, Long> counts = new TreeMap<>();

    @Override
    public Payload apply(Command command) {
        return Payload.of(counts.merge(command.payload().asString(), 1L, Long::sum).toString());
    }

    @Override
    public Payload query(Payload query) {
        return Payload.of(counts.toString());
    }

    @Override
    public SnapshotSource snapshot() {
        Map<String, Long> saved = new TreeMap<>(counts);
        return out -> {
            out.writeInt(saved.size());
            for (Map.Entry<String, Long> count : saved.entrySet()) {
                out.writeUTF(count.getKey());
                out.writeLong(count.getValue());
            }
        };
    }

    @Override
    public void restore(DataInputStream in) throws IOException {
        counts.clear();
        for (int left = in.readInt(); left > 0; left--) {
            counts.put(in.readUTF(), in.readLong());
        }
    }
}
