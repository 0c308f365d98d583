package com.example.inventory;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Stock levels by item. The command "apple 5" adds five apples, and "apple -2" removes two. */
final class TextInventory implements StateMachine {
    private static final Pattern CHANGE = Pattern.compile("(\\w{1,64}) (-?\\d{1,9})");

    private final Map<String, Long> stock = new TreeMap<>();

    @Override
    public Payload apply(Command command) {
        Matcher change = CHANGE.matcher(command.payload().asString());
        if (!change.matches()) { // an exception here would stop every replica
            return Payload.of("error: expected ITEM AMOUNT");
        }
        String item = change.group(1);
        long count = stock.getOrDefault(item, 0L) + Long.parseLong(change.group(2));
        if (count < 0) {
            return Payload.of("error: out of stock");
        }
        stock.put(item, count);
        return Payload.of(Long.toString(count));
    }

    @Override
    public Payload query(Payload item) {
        return Payload.of(Long.toString(stock.getOrDefault(item.asString(), 0L)));
    }

    @Override
    public SnapshotSource snapshot() {
        Map<String, Long> copy = new TreeMap<>(stock); // another thread writes it later
        return out -> {
            out.writeInt(copy.size());
            for (Map.Entry<String, Long> entry : copy.entrySet()) {
                out.writeUTF(entry.getKey());
                out.writeLong(entry.getValue());
            }
        };
    }

    @Override
    public void restore(DataInputStream in) throws IOException {
        stock.clear();
        for (int left = in.readInt(); left > 0; left--) {
            stock.put(in.readUTF(), in.readLong());
        }
    }

    @Override
    public OptionalLong stateHash() { // optional: lets replicas detect that they differ
        return OptionalLong.of(stock.hashCode());
    }
}
