package com.example.inventory;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.PreparedQuery;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Lines of text. A command appends one, and a query counts those that contain its text. */
final class Journal implements StateMachine {
    private final List<String> lines = new ArrayList<>();

    @Override
    public Payload apply(Command command) {
        lines.add(command.payload().asString());
        return Payload.EMPTY;
    }

    @Override
    public Payload query(Payload text) {
        return count(lines, text.asString());
    }

    @Override
    public @Nullable PreparedQuery<Payload> prepareQuery(Payload text) {
        if (lines.size() < 100) {
            return null; // cheap enough for query
        }
        List<String> captured = List.copyOf(lines); // copies references, not text
        return () -> count(captured, text.asString());
    }

    private static Payload count(List<String> lines, String text) {
        return Payload.of(lines.stream().filter(line -> line.contains(text)).count());
    }

    @Override
    public SnapshotSource snapshot() {
        List<String> captured = List.copyOf(lines);
        return out -> {
            out.writeInt(captured.size());
            for (String line : captured) {
                byte[] bytes = line.getBytes(StandardCharsets.UTF_8);
                out.writeInt(bytes.length);
                out.write(bytes);
            }
        };
    }

    @Override
    public void restore(DataInputStream in) throws IOException {
        lines.clear();
        for (int left = in.readInt(); left > 0; left--) {
            lines.add(new String(in.readNBytes(in.readInt()), StandardCharsets.UTF_8));
        }
    }
}
