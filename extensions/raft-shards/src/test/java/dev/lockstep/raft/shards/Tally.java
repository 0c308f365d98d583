package dev.lockstep.raft.shards;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.List;
import java.util.OptionalLong;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A set of numbers. A command adds one, and a query lists them. */
final class Tally implements StateMachine, AutoCloseable {
    private final TreeSet<Long> values = new TreeSet<>();
    private final boolean broken;
    private boolean hashes;
    volatile boolean closed;

    Tally() {
        this(false);
    }

    Tally(boolean broken) {
        this.broken = broken;
    }

    /** Returns a tally whose new replicas are compared. */
    static Tally hashed() {
        Tally tally = new Tally();
        tally.hashes = true;
        return tally;
    }

    @Override
    public OptionalLong stateHash() {
        return hashes ? OptionalLong.of(values.hashCode()) : OptionalLong.empty();
    }

    @Override
    public Payload apply(Command command) {
        if (broken) {
            throw new IllegalStateException("this replica is broken");
        }
        values.add(command.payload().asLong());
        return Payload.of(values.size());
    }

    @Override
    public Payload query(Payload query) {
        return Payload.of(values.stream().map(String::valueOf).collect(Collectors.joining(" ")));
    }

    static List<Long> parse(Payload response) {
        return Stream.of(response.asString().split(" "))
                .filter(text -> !text.isEmpty())
                .map(Long::valueOf)
                .toList();
    }

    @Override
    public SnapshotSource snapshot() {
        List<Long> copy = List.copyOf(values);
        return out -> {
            out.writeInt(copy.size());
            for (long value : copy) {
                out.writeLong(value);
            }
        };
    }

    @Override
    public void restore(DataInputStream in) throws IOException {
        values.clear();
        for (int left = in.readInt(); left > 0; left--) {
            values.add(in.readLong());
        }
    }

    @Override
    public void close() {
        closed = true;
    }
}
