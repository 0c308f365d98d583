package dev.lockstep.raft.storage.tools;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.runtime.request.UntrustedInput;
import dev.lockstep.raft.spi.StateMachine;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Applies a replica's stored commands to a state machine, on the calling thread, for a test or a
 * debugger. The commands are those that a host would apply: retries within a session and Lockstep's
 * own entries are skipped. The log is streamed, and no file is changed.
 *
 * <p>Not thread-safe. No host can start in the directory until the replay is closed.
 *
 * @param <C> the type of commands
 * @param <Q> the type of queries
 * @param <R> the type of the results of both
 */
public final class Replay<C, Q, R> implements Closeable {
    private static final Codec<Payload> BYTES = Codec.of(bytes -> bytes, bytes -> bytes);

    private final ReplayedReplica<C, R> replica;
    private final Codecs<C, Q, R> codecs;

    private Replay(ReplayedReplica<C, R> replica, Codecs<C, Q, R> codecs) {
        this.replica = replica;
        this.codecs = codecs;
    }

    /**
     * Selects the data to replay.
     *
     * @param path a stopped host's data directory, a backup file, or the directory of a backup set
     * @param group the group's name
     */
    public static Builder of(Path path, String group) {
        return new Builder(Objects.requireNonNull(path, "path"), GroupId.of(group));
    }

    /** Opens replays of one replica's data. */
    public static final class Builder {
        private final Path path;
        private final GroupId group;
        private @Nullable Path snapshotDirectory;

        private Builder(Path path, GroupId group) {
            this.path = path;
            this.group = group;
        }

        /** Names the host's snapshot volume, if it is no longer where the host had it. */
        public Builder snapshotDirectory(Path directory) {
            snapshotDirectory = Objects.requireNonNull(directory, "directory");
            return this;
        }

        /** Like {@link #open(Supplier, Codecs)}, for a state machine that works with bytes. */
        public Replay<Payload, Payload, Payload> open(Supplier<? extends StateMachine> machines)
                throws IOException {
            return open(machines, new Codecs<>(BYTES, BYTES, BYTES));
        }

        /**
         * Opens a replay at the latest snapshot, or at index 0 if none holds the state.
         *
         * <p>A durable state machine has either an empty store, or a copy of the store that belongs
         * to the directory. A copy is the only start of the replay, and nothing is committed to it.
         *
         * @param machines creates a state machine in its initial state, now and whenever the replay
         *     goes back or needs a copy for a comparison. The replay closes those that are {@link
         *     AutoCloseable}
         * @throws IOException if the data is in use, corrupt, or lacks the group or its state, or
         *     if the machine cannot restore the snapshot
         */
        public <C, Q, R> Replay<C, Q, R> open(
                Supplier<? extends StateMachine> machines, Codecs<C, Q, R> codecs)
                throws IOException {
            Objects.requireNonNull(machines, "machines");
            Objects.requireNonNull(codecs, "codecs");
            ReplaySource source = ReplaySource.open(path, group, snapshotDirectory);
            var replica = new ReplayedReplica<>(path.toString(), source, machines, codecs);
            try {
                replica.open();
                return new Replay<>(replica, codecs);
            } catch (Throwable e) {
                try (replica) {
                    throw e;
                }
            }
        }
    }

    /** Returns the index of the last entry that the state includes. */
    public long index() {
        return replica.index();
    }

    /**
     * Returns the earliest reachable index: that of a copied store, 0 if the log is complete, or
     * the oldest snapshot's.
     */
    public long firstIndex() {
        return replica.starts().first();
    }

    /** Returns the index of the last stored entry. */
    public long lastIndex() {
        return replica.source().lastIndex();
    }

    /**
     * Applies the next command.
     *
     * @return the command with its outcome, or {@code null} at the end of the log
     * @throws ReplayException if the state machine throws. To continue, go back with {@link #runTo}
     */
    public @Nullable ReplayStep<C, R> next() throws IOException {
        replica.checkUsable();
        while (index() < lastIndex()) {
            ReplayStep<C, R> step = replica.apply(replica.read());
            if (step != null) {
                return step;
            }
        }
        return null;
    }

    /**
     * Moves to the state just after an entry. To go back, it loads a new state machine from the
     * latest snapshot at or before the index, or from the start of the log.
     *
     * @throws IllegalArgumentException unless the index is from {@link #firstIndex} to {@link
     *     #lastIndex}
     * @throws ReplayException if the state machine throws on the way
     */
    public void runTo(long index) throws IOException {
        if (index < firstIndex() || index > lastIndex()) {
            throw new IllegalArgumentException(
                    replica
                            + " can be replayed from index "
                            + firstIndex()
                            + " to "
                            + lastIndex()
                            + ", which excludes "
                            + index);
        }
        if (index < index() || !replica.isUsable()) {
            replica.reloadAt(index);
        } else {
            replica.advanceTo(index);
        }
    }

    /** Evaluates a query on the current state. */
    public R query(Q query) {
        replica.checkUsable();
        Payload result =
                UntrustedInput.decode(() -> machine().query(codecs.queries().encode(query)));
        return codecs.results().decode(Objects.requireNonNullElse(result, Payload.EMPTY));
    }

    /** Returns the current state machine. After a failure, it is as the exception left it. */
    public StateMachine machine() {
        return replica.machine();
    }

    /**
     * Replays two replicas side by side, from the first index that both can reach to the end of the
     * shorter log. Each continues from its own snapshots as it reaches them, because they record
     * what its host computed. Both replays are moved.
     *
     * <p>Entries, results and events are compared at every index. States are compared by {@link
     * StateMachine#stateHasher}, {@link StateMachine#stateHash} or the bytes of their snapshots. In
     * a log of over 256 entries they are sampled, at each snapshot and at eight more indexes, and
     * the interval is then narrowed, so a difference in the state alone that disappears again can
     * be missed.
     *
     * <p>The state with which a replica halted for divergence is compared too. State machines of
     * different classes or hash schemes count as two releases: each restores the other's snapshot
     * if it can, and compares it with its own state. Both need memory for a third state.
     *
     * <p>If a copied store is ahead of the other replica's log, that replica continues with this
     * one's entries up to the store's position.
     *
     * @param other another replica, or the same data with another release of the state machine
     * @return the first difference, or an empty value if there is none
     * @throws IllegalArgumentException if the two have no index in common, and no diverged state
     *     differs from its own log
     * @throws ReplayException if a state machine throws before a difference is found
     * @throws IOException if a diverged state cannot be compared, because it is in a store that the
     *     replay was not given
     */
    public Optional<ReplayDifference<C, R>> firstDifference(Replay<?, ?, ?> other)
            throws IOException {
        if (other == this) {
            throw new IllegalArgumentException("open a second replay to compare this one with");
        }
        return Optional.ofNullable(new ReplayComparison<>(replica, other.replica).find());
    }

    /** Closes the state machine if it is {@link AutoCloseable}, and releases the directory. */
    @Override
    public void close() throws IOException {
        replica.close();
    }
}
