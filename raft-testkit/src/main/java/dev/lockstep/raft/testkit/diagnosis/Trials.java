package dev.lockstep.raft.testkit.diagnosis;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.ScheduledCommand;
import dev.lockstep.raft.spi.StateHasher;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.ObjIntConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Compares prepared instances with a reference instance that only applied the log. A position is a
 * number of commands from the start of the log.
 */
final class Trials {
    private static final int SPREAD_POSITIONS = 8;
    private static final int MAX_POSITIONS = 32;

    private final Subject subject;
    private final List<Command> log;
    private final List<Payload> queries;
    private final NavigableSet<Integer> positions = new TreeSet<>();
    private final Map<Integer, Reference> references = new HashMap<>();

    private record Reference(List<Output> results, List<Observation> state) {}

    /** One visible part of a state. */
    record Observation(String what, @Nullable Object value) {}

    Trials(Subject subject, List<Command> log, List<Payload> queries, Set<Long> snapshotIndexes) {
        this.subject = subject;
        this.log = log;
        this.queries = queries;
        for (int i = 0; i <= SPREAD_POSITIONS; i++) {
            positions.add(log.size() * i / SPREAD_POSITIONS);
        }
        positions.add(Math.max(0, log.size() - 1));
        for (int at = log.size(); at > 0 && positions.size() < MAX_POSITIONS; at--) {
            if (snapshotIndexes.contains(log.get(at - 1).position().index())) {
                positions.add(at);
            }
        }
    }

    Subject subject() {
        return subject;
    }

    int end() {
        return log.size();
    }

    List<Command> commands(int from, int to) {
        return log.subList(from, to);
    }

    List<Payload> queries() {
        return queries;
    }

    /** Returns evenly spread positions, and those of the run's last snapshots and restores. */
    NavigableSet<Integer> positions() {
        return positions;
    }

    Instance at(int position) {
        return subject.after(commands(0, position));
    }

    /** Compares instances that should be at a position, both there and over the rest of the log. */
    @Nullable Difference compareFrom(int position, Supplier<Instance> prepared) {
        Difference later = compare(prepared, position, end());
        return later != null ? later : compare(prepared, position, position);
    }

    @Nullable Difference compare(Supplier<Instance> prepared, int from, int to) {
        return compare(prepared, from, to, (instance, position) -> {});
    }

    /**
     * Compares the results of a range of commands, and the state after it.
     *
     * @param interleaved runs before each command and after the last, with the position
     * @throws MachineException if the reference instance throws
     */
    @Nullable Difference compare(
            Supplier<Instance> prepared, int from, int to, ObjIntConsumer<Instance> interleaved) {
        Reference reference = references.computeIfAbsent(to, this::reference);
        try {
            Instance instance = prepared.get();
            for (int i = from; i < to; i++) {
                interleaved.accept(instance, i);
                Output expected = reference.results().get(i);
                Output actual = Output.of(instance, log.get(i), EventSink.DISCARD);
                if (!actual.result().equals(expected.result())) {
                    return new Difference(
                            Values.command(log.get(i)), expected.result(), actual.result());
                }
                if (!actual.events().equals(expected.events())) {
                    return new Difference(
                            "the events of " + Values.command(log.get(i)),
                            expected.shownEvents(),
                            actual.shownEvents());
                }
            }
            interleaved.accept(instance, to);
            Difference found = firstDifference(reference.state(), state(instance));
            if (found == null) { // a difference may refer to a live view
                subject.release(instance);
            }
            return found;
        } catch (MachineException e) {
            return new Difference("an exception", null, e);
        }
    }

    private Reference reference(int position) {
        Instance instance = at(0);
        List<Output> results =
                commands(0, position).stream()
                        .map(command -> Output.of(instance, command, EventSink.DISCARD))
                        .toList();
        return new Reference(results, state(instance));
    }

    /** The view may be a live collection, so the instance must not be used afterwards. */
    private List<Observation> state(Instance instance) {
        List<Observation> state = answers(instance);
        state.add(new Observation(Difference.VIEW, subject.view(instance)));
        state.add(new Observation(Difference.HASHER, hasherResult(instance)));
        return state;
    }

    /** A hasher may throw, which only skips a comparison. */
    static Object hasherResult(Instance instance) {
        try {
            StateHasher hasher = instance.stateHasher();
            return hasher == null ? "none" : hasher.capture().getAsLong();
        } catch (RuntimeException e) {
            return "none";
        }
    }

    List<Observation> answers(Instance instance) {
        List<Observation> answers = new ArrayList<>();
        for (Payload query : queries) {
            answers.add(new Observation("query " + Values.show(query), answer(instance, query)));
        }
        answers.add(new Observation(Difference.HASH, instance.stateHash()));
        answers.add(
                new Observation("the deadline of the next scheduled command", deadline(instance)));
        return answers;
    }

    /** Leaves out the command, because any of those with the earliest deadline will do. */
    static Object deadline(Instance instance) {
        ScheduledCommand<Payload> next = instance.nextScheduledPayload();
        return next == null ? "none" : next.dueMillis();
    }

    /** A query may refuse a state by throwing, as long as every instance does. */
    private static Object answer(Instance instance, Payload query) {
        try {
            return instance.query(query);
        } catch (MachineException e) {
            return Objects.requireNonNull(e.getCause()).getClass();
        }
    }

    static @Nullable Difference firstDifference(
            List<Observation> expected, List<Observation> actual) {
        for (int i = 0; i < expected.size(); i++) {
            Observation one = expected.get(i);
            if (!Objects.deepEquals(one.value(), actual.get(i).value())) {
                return new Difference(one.what(), one.value(), actual.get(i).value());
            }
        }
        return null;
    }
}
