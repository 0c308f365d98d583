package dev.lockstep.raft.storage.tools;

import dev.lockstep.raft.model.StateHash;
import dev.lockstep.raft.runtime.plugin.Wrappers;
import dev.lockstep.raft.spi.CheckpointStateMachine;
import dev.lockstep.raft.spi.ComparableState;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateHasher;
import dev.lockstep.raft.spi.StateMachine;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.OptionalLong;

/**
 * The result of comparing the states of two replays at the same index.
 *
 * @param description how they differ, or empty if they do not
 */
record StateDifference(String description) {
    static final StateDifference NONE = new StateDifference("");

    /** The bytes shown on each side of the first one that differs. */
    private static final int CONTEXT_BYTES = 60;

    boolean exists() {
        return !description.isEmpty();
    }

    /** Puts a more general finding before this one. */
    private StateDifference after(String finding) {
        return new StateDifference(finding + description);
    }

    /** Compares the state machines, the log hashes and the sessions. */
    @SuppressWarnings("ReferenceEquality") // the very same object is meant
    static StateDifference between(ReplayedReplica<?, ?> first, ReplayedReplica<?, ?> second)
            throws IOException {
        if (first.machine() == second.machine()) {
            throw new IllegalArgumentException("each replay needs a state machine of its own");
        }
        StateDifference machines = ofMachines(first, second);
        StateHash one = first.libraryHash();
        StateHash other = second.libraryHash();
        if (machines.exists() || one == null || other == null) {
            return machines;
        }
        if (one.log() != other.log()) {
            return new StateDifference(
                    "the applied entries differ, so the replicas have different histories");
        }
        // Another release may encode the same results differently.
        return one.sessions() == other.sessions() || !isSameRelease(first, second)
                ? NONE
                : new StateDifference("the client sessions or the results that they retain differ");
    }

    /** Like {@link #between}, but ignores the log hashes and the sessions. */
    static StateDifference ofMachines(ReplayedReplica<?, ?> first, ReplayedReplica<?, ?> second)
            throws IOException {
        StateDifference direct = directly(first, second);
        if (!direct.exists() || isSameRelease(first, second) || areStores(first, second)) {
            return direct;
        }
        // One direction alone would hide whatever that release's restore drops.
        boolean compared = false;
        for (ReplayedReplica<?, ?> reader : List.of(second, first)) {
            if (reader.machine() instanceof DurableStateMachine) {
                continue; // a second instance might share its store
            }
            ReplayedReplica<?, ?> writer = reader == first ? second : first;
            if (writer.hasUncommittedCommands()) {
                continue;
            }
            try (ReplayedReplica<?, ?> copy =
                    reader.scratch(writer + ", read by the other release")) {
                if (transfer(writer.machine(), copy.machine())) {
                    StateDifference found =
                            reader == first ? directly(first, copy) : directly(copy, second);
                    if (found.exists()) {
                        return found;
                    }
                    compared = true;
                }
            }
        }
        return compared
                ? NONE
                : direct.after("neither release could be given the other's state, and ");
    }

    static boolean isSameRelease(ReplayedReplica<?, ?> first, ReplayedReplica<?, ?> second) {
        return Wrappers.classes(first.machine()).equals(Wrappers.classes(second.machine()))
                && scheme(first) == scheme(second)
                && haveSameHashVersion(first, second);
    }

    private static boolean areStores(ReplayedReplica<?, ?> first, ReplayedReplica<?, ?> second) {
        return first.machine() instanceof DurableStateMachine
                && second.machine() instanceof DurableStateMachine;
    }

    /**
     * Returns whether the states can be compared. Two releases of a store can be if they inherit
     * the comparison from one class.
     */
    private static boolean areComparable(
            ReplayedReplica<?, ?> first, ReplayedReplica<?, ?> second) {
        return Wrappers.layer(first.machine(), ComparableState.class) instanceof ComparableState one
                && Wrappers.layer(second.machine(), ComparableState.class)
                        instanceof ComparableState other
                && (isSameRelease(first, second)
                        || (areStores(first, second) && comparer(one).equals(comparer(other))));
    }

    private static Class<?> comparer(ComparableState state) {
        try {
            return state.getClass()
                    .getMethod("firstStateDifference", StateMachine.class)
                    .getDeclaringClass();
        } catch (NoSuchMethodException e) {
            throw new IllegalStateException(e);
        }
    }

    private static boolean haveSameHashVersion(
            ReplayedReplica<?, ?> first, ReplayedReplica<?, ?> second) {
        return first.machine().stateHashVersion().orElse(0)
                == second.machine().stateHashVersion().orElse(0);
    }

    private static long scheme(ReplayedReplica<?, ?> replica) {
        StateHasher hasher = replica.hasher();
        return hasher == null ? 0 : hasher.scheme();
    }

    /** Copies a state through a snapshot, and returns false if the reader refuses it. */
    private static boolean transfer(StateMachine writer, StateMachine reader) throws IOException {
        Path file = Files.createTempFile("lockstep-replay", null);
        try {
            write(writer, file);
            try (var in =
                    new DataInputStream(new BufferedInputStream(Files.newInputStream(file)))) {
                reader.restore(in);
                return true;
            } catch (IOException | RuntimeException refused) {
                return false;
            }
        } finally {
            Files.delete(file);
        }
    }

    private static StateDifference directly(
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
            if (one.isEmpty() || other.isEmpty() || !haveSameHashVersion(first, second)) {
                return withoutHashes(first, second);
            }
            equal = one.equals(other);
        }
        if (equal) {
            return NONE;
        }
        StateDifference path = firstPath(first, second);
        if (path.exists()) {
            return path.after("the state hashes differ, and ");
        }
        if (holdsFiles(first, second) || hasUncommittedCommands(first, second)) {
            return new StateDifference(
                    "the state hashes differ"
                            + (areComparable(first, second)
                                    ? ", but the contents are equal"
                                    : ". Implement ComparableState to see where"));
        }
        StateDifference bytes = ofSnapshots(first, second);
        return bytes.exists()
                ? bytes.after("the state hashes differ, and ")
                : new StateDifference("the state hashes differ, but the snapshots are equal");
    }

    private static StateDifference withoutHashes(
            ReplayedReplica<?, ?> first, ReplayedReplica<?, ?> second) throws IOException {
        StateDifference path = firstPath(first, second);
        if (path.exists() || (areStores(first, second) && areComparable(first, second))) {
            return path;
        }
        if (hasUncommittedCommands(first, second)) {
            throw new RefusedException(
                    "the states cannot be compared: a replay commits nothing to a copied store, so"
                            + " it cannot take a snapshot. Implement stateHash or ComparableState.");
        }
        StateDifference bytes = ofSnapshots(first, second);
        return bytes.exists() && holdsFiles(first, second)
                ? bytes.after(
                        "the checkpoints differ, as a database's files can for equal states."
                                + " Implement stateHash or ComparableState to be sure. Here, ")
                : bytes;
    }

    private static boolean holdsFiles(ReplayedReplica<?, ?> first, ReplayedReplica<?, ?> second) {
        return first.machine() instanceof CheckpointStateMachine
                && second.machine() instanceof CheckpointStateMachine;
    }

    private static boolean hasUncommittedCommands(
            ReplayedReplica<?, ?> first, ReplayedReplica<?, ?> second) {
        return first.hasUncommittedCommands() || second.hasUncommittedCommands();
    }

    /** Names the first path that differs, if the state machines can. */
    private static StateDifference firstPath(
            ReplayedReplica<?, ?> first, ReplayedReplica<?, ?> second) {
        ComparableState.Difference found =
                areComparable(first, second)
                        ? Wrappers.firstDifference(first.machine(), second.machine())
                        : null;
        return found == null
                ? NONE
                : new StateDifference(
                        "the first difference is at %s:\n  %s: %s\n  %s: %s"
                                .formatted(
                                        found.path(),
                                        first,
                                        found.value(),
                                        second,
                                        found.otherValue()));
    }

    /** Uses temporary files, because the heap already holds two states. */
    private static StateDifference ofSnapshots(
            ReplayedReplica<?, ?> first, ReplayedReplica<?, ?> second) throws IOException {
        Path directory = Files.createTempDirectory("lockstep-replay");
        Path one = directory.resolve("first");
        Path other = directory.resolve("second");
        try {
            write(first.machine(), one);
            write(second.machine(), other);
            long offset = Files.mismatch(one, other);
            return offset < 0
                    ? NONE
                    : new StateDifference(
                            "the snapshots differ at byte "
                                    + offset
                                    + ":\n  "
                                    + first
                                    + ": "
                                    + excerpt(one, offset)
                                    + "\n  "
                                    + second
                                    + ": "
                                    + excerpt(other, offset));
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
