package dev.lockstep.raft.testkit.upgrade;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.runtime.plugin.Wrappers;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.CommandSchema;
import dev.lockstep.raft.spi.ComparableState;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.diagnosis.Output;
import dev.lockstep.raft.testkit.diagnosis.Values;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What the previous release makes of a {@link RollingDeploy}'s log if it never restarts. Every
 * replica must match it.
 *
 * <p>Hosts compare only states with the same types, and cannot notice a loss that they all share.
 * This class therefore restores each state into the previous release, and compares it there.
 */
final class Baseline {
    private static final String KEEP_EFFECT =
            "\n  An existing command must keep its effect. Add a new command instead.";

    private final Release previous;
    private final Release next;
    private final List<Payload> queries;

    /** Null if results may differ. */
    private final @Nullable Codec<?> results;

    private final ResultReaders readers;

    private final NavigableMap<Long, Applied> log = new TreeMap<>();
    private final Map<Release, Snapshot> lastChecked = new HashMap<>();

    /** Applies each command as soon as the first replica does. */
    private final Replica leading;

    /** Follows the replica that is being compared. */
    private Replica following;

    private final boolean keepsStores;

    /** Whether the releases declare that equal stores may differ. Then only answers count. */
    private final boolean reencodesRows;

    private @Nullable AssertionError failure;

    private record Applied(Command command, Output output) {}

    /** The contents are a snapshot's bytes, or the hashes of a store whose bytes vary. */
    private record Snapshot(Release release, long index, Object contents) {}

    Baseline(
            Release previous,
            Release next,
            List<Payload> queries,
            @Nullable Codec<?> results,
            ResultReaders readers) {
        this.previous = previous;
        this.next = next;
        this.queries = queries;
        this.results = results;
        this.readers = readers;
        this.leading = previous.newReplica();
        this.following = previous.newReplica();
        try (Replica upgraded = next.newReplica()) {
            readers.inspect(leading.machine(), upgraded.machine());
            keepsStores = leading.isDurable() && upgraded.isDurable();
            reencodesRows = keepsStores && !queries.isEmpty() && !hashAlike(leading, upgraded);
        }
    }

    private static boolean hashAlike(Replica one, Replica other) {
        return one.hashes().isEmpty() == other.hashes().isEmpty()
                && one.machine().stateHashVersion().orElse(0)
                        == other.machine().stateHashVersion().orElse(0);
    }

    /** Returns whether both releases are durable, so that a store outlives a restart. */
    boolean keepsStores() {
        return keepsStores;
    }

    /** Returns whether the previous release can decode a command, so that nothing holds it back. */
    boolean isKnownToPrevious(Payload command) {
        CommandSchema schema = leading.machine().commandSchema();
        try {
            if (schema != null) {
                schema.decode(command);
            }
            return true;
        } catch (RuntimeException unknown) {
            return false;
        }
    }

    /** Returns the first failure of {@link #check}, which must not throw into a host. */
    @Nullable AssertionError failure() {
        return failure;
    }

    /** Compares a replica's output for a command, and returns that of the previous release. */
    Output check(Release release, Command command, Output actual) {
        Output expected = actual;
        try {
            expected = outputOf(command);
            String name = Values.command(command);
            requireResult(name, release, expected.result(), actual.result());
            if (!expected.events().equals(actual.events())) {
                throw new AssertionError(
                        name
                                + " publishes different events in "
                                + release
                                + difference(expected.shownEvents(), actual.shownEvents())
                                + KEEP_EFFECT);
            }
        } catch (AssertionError e) {
            failure = failure == null ? e : failure;
        }
        return expected;
    }

    private Output outputOf(Command command) {
        Applied applied = log.get(command.position().index());
        if (applied == null) {
            try {
                applied = new Applied(command, leading.apply(command));
            } catch (AssertionError e) {
                throw new AssertionError(
                        previous
                                + " cannot apply a committed command, so its replicas halt and a"
                                + " rollback is impossible: "
                                + e.getMessage()
                                + "\n  A new command must be held back by a commandSchema() or a"
                                + " version gate. Rollback also ends when a timer proposes one.",
                        e.getCause());
            }
            log.put(command.position().index(), applied);
        }
        return applied.output();
    }

    private void requireResult(String call, Release release, Payload expected, Payload actual) {
        if (release.isNext()) {
            readers.check(call, expected, actual);
        }
        if (!sameResult(expected, actual)) {
            throw differentResult(call, release, expected, actual);
        }
    }

    private boolean sameResult(Payload expected, Payload actual) {
        try {
            return results == null
                    || expected.equals(actual)
                    || Verification.meansTheSame(results, expected, actual);
        } catch (AssertionError undecodable) {
            return false;
        }
    }

    private static AssertionError differentResult(
            String call, Release release, Payload expected, Payload actual) {
        return new AssertionError(
                call
                        + " has a different result in "
                        + release
                        + difference(expected, actual)
                        + KEEP_EFFECT
                        + " If only the result has changed, call allowResultChange().");
    }

    /** Checks a replica's state, and that both releases restore it without a loss. */
    void compare(String node, DeployedMachine machine) {
        Replica expected = at(machine.lastIndex());
        Release release = machine.release();
        Replica actual = machine.replica();
        Payload snapshot = by(release + " cannot take a snapshot on " + node, actual::snapshot);
        List<Long> hashes = actual.isDurable() ? actual.hashes() : List.of();
        Snapshot taken =
                new Snapshot(
                        release,
                        machine.lastIndex(),
                        !hashes.isEmpty() && actual.snapshotHoldsFiles() ? hashes : snapshot);
        if (!taken.equals(lastChecked.put(release, taken))) { // restores take most of the time
            compareRestored(node, expected, release, snapshot);
        }
        requireAnswers(expected, release + " fails on " + node, release, machine);
    }

    private void compareRestored(String node, Replica expected, Release release, Payload snapshot) {
        requireState(
                expected,
                restored(previous, release, snapshot),
                "the state of "
                        + release
                        + " on "
                        + node
                        + " is not what "
                        + previous
                        + " makes of the same commands. A command has another effect, a snapshot"
                        + " has lost a write, or a query has changed the state");
        Replica upgraded = restored(next, release, snapshot);
        Payload again = by(next + " cannot take a snapshot", upgraded::snapshot);
        requireState(
                expected,
                restored(previous, next, again),
                "an acknowledged write is lost or changed when "
                        + next
                        + " restores a snapshot of "
                        + release
                        + " and writes its own. Retire a component only after a command has set it"
                        + " to its constant everywhere");
        requireAnswers(expected, next + " fails after a restore", next, upgraded.machine());
        upgraded.close();
    }

    private void requireAnswers(
            Replica expected, String failing, Release release, StateMachine machine) {
        for (Payload query : queries) {
            Payload known = answer(expected, query);
            if (known != null) { // otherwise the query is new
                String name = "query " + Values.show(query);
                Payload actual = by(failing, () -> Replica.call(name, () -> machine.query(query)));
                requireResult(name, release, known, actual);
            }
        }
    }

    private Replica at(long index) {
        if (following.index() > index) {
            following.close();
            following = previous.newReplica();
        }
        log.subMap(following.index(), false, index, true)
                .values()
                .forEach(each -> following.apply(each.command()));
        return following;
    }

    private Replica restored(Release reader, Release writer, Payload snapshot) {
        Replica replica = reader.newReplica();
        return by(
                reader
                        + " cannot read a snapshot of "
                        + writer
                        + ", so a replica halts when it restarts or catches up from one",
                () -> {
                    replica.restore(snapshot, 0);
                    return replica;
                });
    }

    /** Compares with a restored instance, and closes it. */
    private void requireState(Replica expected, Replica actual, String meaning) {
        try (actual) {
            String difference = stateDifference(expected, actual);
            if (difference != null) {
                throw new AssertionError(meaning + "\n  " + difference);
            }
        }
    }

    /** Compares two instances of the previous release by the most telling means that it has. */
    private @Nullable String stateDifference(Replica expected, Replica actual) {
        if (!reencodesRows && Wrappers.has(expected.machine(), ComparableState.class)) {
            ComparableState.Difference found =
                    Wrappers.firstDifference(expected.machine(), actual.machine());
            if (found != null) {
                return found.path() + difference(found.value(), found.otherValue());
            }
        }
        for (Payload query : queries) {
            Payload known = answer(expected, query);
            Payload other = answer(actual, query);
            if (known != null && !Objects.equals(known, other)) {
                return "query "
                        + Values.show(query)
                        + difference(known, other == null ? "an exception" : other);
            }
        }
        if (reencodesRows || Wrappers.has(expected.machine(), ComparableState.class)) {
            return null;
        }
        boolean sameHashes = expected.hashes().equals(actual.hashes());
        if (expected.snapshotHoldsFiles() && (expected.comparesItself() || !queries.isEmpty())) {
            return sameHashes ? null : "the state hashes differ";
        }
        Payload first = expected.snapshot();
        Payload second = actual.snapshot();
        // The bytes count only if a restore alone keeps them, and they hold no timestamp. Two
        // timestamps can have the same digits, so the second test does not ignore their order.
        if (!StoredValues.same(first, second)
                && (!sameHashes || (survivesRestore(first) && first.equals(expected.snapshot())))) {
            return "the snapshot" + difference(first, second);
        }
        return sameHashes ? null : "the state hashes differ";
    }

    private boolean survivesRestore(Payload snapshot) {
        try (Replica copy = restored(previous, previous, snapshot)) {
            return StoredValues.same(snapshot, copy.snapshot());
        }
    }

    private static @Nullable Payload answer(Replica replica, Payload query) {
        try {
            return replica.query(query).result();
        } catch (AssertionError refused) {
            return null;
        }
    }

    /** Runs a step, and puts the meaning of its failure first. */
    private static <T> T by(String meaning, Supplier<T> step) {
        try {
            return step.get();
        } catch (AssertionError e) {
            throw new AssertionError(meaning + ": " + e.getMessage(), e.getCause());
        }
    }

    private static String difference(Object expected, Object actual) {
        return Values.difference("expected", expected, "actual", actual);
    }
}
