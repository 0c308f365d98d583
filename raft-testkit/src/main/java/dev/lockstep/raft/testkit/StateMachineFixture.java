package dev.lockstep.raft.testkit;

import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.PublishedEvent;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.runtime.plugin.Wrappers;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.ComparableState;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.PreparedQuery;
import dev.lockstep.raft.spi.ScheduledCommand;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.diagnosis.Output;
import dev.lockstep.raft.testkit.diagnosis.Values;
import dev.lockstep.raft.testkit.machine.OwnedMachines;
import dev.lockstep.raft.testkit.machine.UndeclaredTables;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs one state machine on the calling thread, without a cluster, for a unit test. Commands,
 * queries and results pass through their codecs. Log time starts at 0, and moves only through
 * {@link #at} and {@link #fireTimer}.
 *
 * <p>An unchecked exception from the state machine reaches the test unchanged, and a checked one as
 * the cause of an {@link AssertionError}. Close the fixture if the state machine is durable. This
 * class is not thread-safe.
 *
 * @param <C> the type of commands
 * @param <Q> the type of queries
 * @param <R> the type of the results of both
 * @since 0.10
 */
public final class StateMachineFixture<C, Q, R> implements AutoCloseable {
    private final OwnedMachines machines;
    private final Codecs<C, Q, R> codecs;
    private StateMachine machine;
    private List<PublishedEvent> events = List.of();
    private long index;
    private long timeMillis;

    private StateMachineFixture(Supplier<? extends StateMachine> factory, Codecs<C, Q, R> codecs) {
        this.codecs = Objects.requireNonNull(codecs, "codecs");
        this.machines = new OwnedMachines(Objects.requireNonNull(factory, "factory"));
        this.machine = open(machines);
    }

    /**
     * Creates a fixture whose commands, queries and results are payloads.
     *
     * @param factory returns a new instance each time; a durable one needs its own empty store
     */
    public static StateMachineFixture<Payload, Payload, Payload> of(
            Supplier<? extends StateMachine> factory) {
        Codec<Payload> bytes = Codec.of(payload -> payload, payload -> payload);
        return of(factory, new Codecs<>(bytes, bytes, bytes));
    }

    /**
     * Creates a fixture that works with the application's types.
     *
     * @param factory returns a new instance each time; a durable one needs its own empty store
     */
    public static <C, Q, R> StateMachineFixture<C, Q, R> of(
            Supplier<? extends StateMachine> factory, Codecs<C, Q, R> codecs) {
        return new StateMachineFixture<>(factory, codecs);
    }

    /**
     * Sets the log time of the following commands. It fires no timer.
     *
     * @param millis milliseconds since the Unix epoch
     * @throws IllegalArgumentException if that is before the current log time
     */
    public StateMachineFixture<C, Q, R> at(long millis) {
        if (millis < timeMillis) {
            throw new IllegalArgumentException(
                    "log time cannot go back from " + timeMillis + " to " + millis);
        }
        timeMillis = millis;
        return this;
    }

    /**
     * Validates a command, applies it at the next log index, and returns its result.
     *
     * @throws NotDone if a typed state machine refuses the command
     */
    public R apply(C command) {
        Payload payload = codecs.commands().encode(command);
        machine.validateProposal(payload);
        return commit(payload);
    }

    /** Returns the result of a query, which is prepared if the state machine supports that. */
    public R read(Q query) {
        Payload payload = codecs.queries().encode(query);
        PreparedQuery<Payload> prepared = machine.prepareQuery(payload);
        Payload result;
        try {
            result = prepared == null ? machine.query(payload) : call(prepared::run);
        } finally {
            if (prepared != null) {
                prepared.close();
            }
        }
        UndeclaredTables.requireNone(machine);
        return codecs.results().decode(result);
    }

    /** Returns the events of the last command, in the order of their publication. */
    public List<PublishedEvent> events() {
        return events;
    }

    /** Returns the next deadline and its command, or {@code null} if there is none. */
    public @Nullable ScheduledCommand<C> nextTimer() {
        ScheduledCommand<Payload> next = machine.nextScheduledPayload();
        return next == null
                ? null
                : new ScheduledCommand<>(
                        next.dueMillis(), codecs.commands().decode(next.command()), next.backlog());
    }

    /**
     * Advances log time to the next deadline, unless that has passed, and applies its command once.
     *
     * @return the command's result
     * @throws AssertionError if there is no deadline
     */
    public R fireTimer() {
        ScheduledCommand<Payload> next = machine.nextScheduledPayload();
        if (next == null) {
            throw new AssertionError("no timer can fire: the state machine has no deadline");
        }
        machine.validateScheduledPayload(next.command());
        timeMillis = Math.max(timeMillis, next.dueMillis());
        return commit(next.command());
    }

    /**
     * Takes a snapshot, restores it in a new instance, and continues with that instance.
     *
     * @throws AssertionError if the instances differ in their next timer, their {@code stateHash()}
     *     or their {@link ComparableState}. Any other loss shows only in later results
     */
    public void restoreFromSnapshot() {
        StateMachine restored = call(this::copy);
        if (Wrappers.has(machine, ComparableState.class)) {
            ComparableState.Difference found = Wrappers.firstDifference(machine, restored);
            if (found != null) {
                throw changed(found.path(), found.value(), found.otherValue());
            }
        }
        requireKept("stateHash()", machine.stateHash(), restored.stateHash());
        requireKept(
                "the next timer", machine.nextScheduledPayload(), restored.nextScheduledPayload());
        machines.release(machine);
        machine = restored;
    }

    /** Closes the durable state machines that are {@link AutoCloseable}. */
    @Override
    public void close() {
        machines.close();
    }

    private R commit(Payload payload) {
        Command command = new Command(new LogPosition(1, ++index), timeMillis, payload);
        Output output = Output.of(machine, command, EventSink.DISCARD);
        commitStore(machine);
        UndeclaredTables.requireNone(machine);
        events = output.events();
        return codecs.results().decode(output.result());
    }

    private StateMachine copy() throws Exception {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        SnapshotSource source = machine.snapshot();
        try {
            source.writeTo(new DataOutputStream(bytes));
        } finally {
            source.close();
        }
        StateMachine copy = open(machines);
        copy.restore(new DataInputStream(new ByteArrayInputStream(bytes.toByteArray())));
        commitStore(copy);
        return copy;
    }

    private static StateMachine open(OwnedMachines machines) {
        StateMachine machine = machines.get();
        if (machine instanceof DurableStateMachine durable) {
            call(durable::open);
        }
        return machine;
    }

    private static void commitStore(StateMachine machine) {
        if (machine instanceof DurableStateMachine durable) {
            call(
                    () -> {
                        durable.commit(List.of());
                        return durable;
                    });
        }
    }

    private static void requireKept(String part, @Nullable Object before, @Nullable Object after) {
        if (!Objects.equals(before, after)) {
            throw changed(part, String.valueOf(before), String.valueOf(after));
        }
    }

    private static AssertionError changed(String part, Object before, Object after) {
        return new AssertionError(
                part
                        + " differs after a restore. Write every field in snapshot(), or recompute"
                        + " it in restore()"
                        + Values.difference("original", before, "restored", after));
    }

    private static <T> T call(Callable<T> method) {
        try {
            return method.call();
        } catch (RuntimeException e) {
            throw e;
        } catch (Exception e) {
            throw new AssertionError("the state machine threw " + e, e);
        }
    }
}
