package dev.lockstep.raft.storage.tools;

import dev.lockstep.raft.model.StateHash;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateHasher;
import dev.lockstep.raft.spi.StateMachine;
import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** Compares the states of two replays at the same index. */
final class StateDifference {
    /** The bytes shown on each side of the first one that differs. */
    private static final int CONTEXT_BYTES = 60;

    private StateDifference() {}

    /** Describes the difference, or returns null if there is none. */
    static @Nullable String between(ReplayedReplica<?, ?> first, ReplayedReplica<?, ?> second)
            throws IOException {
        if (first.machine() == second.machine()) {
            throw new IllegalArgumentException("each replay needs a state machine of its own");
        }
        String machines = ofMachines(first, second);
        StateHash one = first.libraryHash();
        StateHash other = second.libraryHash();
        if (machines != null || one == null || other == null) {
            return machines;
        }
        if (one.log() != other.log()) {
            return "the applied entries differ, so the replicas have different histories";
        }
        return one.sessions() == other.sessions()
                ? null
                : "the client sessions or the results that they retain differ";
    }

    private static @Nullable String ofMachines(
            ReplayedReplica<?, ?> first, ReplayedReplica<?, ?> second) throws IOException {
        StateHasher oneHasher = first.hasher();
        StateHasher otherHasher = second.hasher();
        boolean equal;
        if (oneHasher != null
                && otherHasher != null
                && oneHasher.scheme() == otherHasher.scheme()) {
            equal = oneHasher.capture().getAsLong() == otherHasher.capture().getAsLong();
        } else {
            OptionalLong one = first.machine().stateHash();
            OptionalLong other = second.machine().stateHash();
            if (one.isEmpty() || other.isEmpty()) {
                return ofSnapshots(first, second);
            }
            equal = one.equals(other);
        }
        if (equal) {
            return null;
        }
        String bytes = ofSnapshots(first, second);
        return "the state hashes differ, "
                + (bytes == null ? "but the snapshots are equal" : "and " + bytes);
    }

    /** Uses temporary files, because the heap already holds two states. */
    private static @Nullable String ofSnapshots(
            ReplayedReplica<?, ?> first, ReplayedReplica<?, ?> second) throws IOException {
        Path directory = Files.createTempDirectory("lockstep-replay");
        Path one = directory.resolve("first");
        Path other = directory.resolve("second");
        try {
            write(first.machine(), one);
            write(second.machine(), other);
            long offset = Files.mismatch(one, other);
            return offset < 0
                    ? null
                    : "the snapshots differ at byte "
                            + offset
                            + ":\n  "
                            + first
                            + ": "
                            + excerpt(one, offset)
                            + "\n  "
                            + second
                            + ": "
                            + excerpt(other, offset);
        } finally {
            Files.deleteIfExists(one);
            Files.deleteIfExists(other);
            Files.delete(directory);
        }
    }

    private static void write(StateMachine machine, Path file) throws IOException {
        SnapshotSource snapshot = machine.snapshot();
        try (var out =
                new DataOutputStream(new BufferedOutputStream(Files.newOutputStream(file)))) {
            snapshot.writeTo(out);
        } finally {
            snapshot.close();
        }
    }

    private static String excerpt(Path file, long offset) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            in.skipNBytes(Math.max(0, offset - CONTEXT_BYTES));
            StringBuilder text = new StringBuilder();
            for (byte each : in.readNBytes(2 * CONTEXT_BYTES)) {
                if (each >= ' ' && each <= '~') {
                    text.append((char) each);
                } else {
                    text.append("\\x").append(HexFormat.of().toHexDigits(each));
                }
            }
            return text.toString();
        }
    }
}
