package dev.lockstep.raft.testkit.diagnosis;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.runtime.request.UntrustedInput;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.PreparedQuery;
import dev.lockstep.raft.spi.ScheduledCommand;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.machine.ForwardingMachine;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Calls one instance of the application's state machine and attributes exceptions to it. A durable
 * state machine is also opened and committed as its contract requires. Hosts must not see it as
 * durable, because each boot gives it an empty store, which they would refuse.
 */
final class Instance extends ForwardingMachine {
    private final Subject subject;
    private final StateMachine machine;
    private long lastIndex;

    Instance(Subject subject, StateMachine machine) {
        this.subject = subject;
        this.machine = machine;
        if (machine instanceof DurableStateMachine durable) {
            call(
                    () -> "open()",
                    () -> {
                        durable.open();
                        durable.checkData();
                        return durable;
                    });
        }
    }

    StateMachine machine() {
        return machine;
    }

    @Override
    protected StateMachine delegate() {
        return machine;
    }

    @Override
    public Payload apply(Command command, EventSink events) {
        lastIndex = command.position().index();
        Payload result =
                call(
                        () -> "apply() of " + Values.command(command),
                        () -> UntrustedInput.decode(() -> machine.apply(command, events)));
        subject.applied(command, result);
        return result;
    }

    void applyAll(List<Command> commands) {
        commands.forEach(this::apply);
    }

    @Override
    public @Nullable ScheduledCommand<Payload> nextScheduledPayload() {
        ScheduledCommand<Payload> next =
                call(
                                () -> "the method that names the next scheduled command",
                                () -> Optional.ofNullable(machine.nextScheduledPayload()))
                        .orElse(null);
        if (next != null) {
            subject.scheduled(next.command());
        }
        return next;
    }

    @Override
    public Payload query(Payload query) {
        return call(
                () -> "query() of " + Values.show(query),
                () -> UntrustedInput.decode(() -> machine.query(query)));
    }

    @Override
    public @Nullable PreparedQuery<Payload> prepareQuery(Payload query) {
        commit(); // a database's read view holds only committed data
        Supplier<String> name = () -> "prepareQuery() of " + Values.show(query);
        PreparedQuery<Payload> prepared =
                call(name, () -> Optional.ofNullable(machine.prepareQuery(query))).orElse(null);
        if (prepared == null) {
            return null;
        }
        return new PreparedQuery<>() {
            @Override
            public Payload run() {
                return call(() -> "the prepared query " + Values.show(query), prepared::run);
            }

            @Override
            public void close() {
                prepared.close();
            }
        };
    }

    @Override
    public OptionalLong stateHash() {
        return call(() -> "stateHash()", machine::stateHash);
    }

    @Override
    public SnapshotSource snapshot() {
        subject.snapshotOrRestoreAt(lastIndex);
        SnapshotSource source = capture();
        return new SnapshotSource() {
            @Override
            public void writeTo(DataOutputStream out) throws IOException {
                // Buffering separates the application's exceptions from injected disk faults.
                out.write(serialize(source).toByteArray());
            }

            @Override
            public void close() {
                source.close();
            }
        };
    }

    /** Takes a snapshot, and applies the given commands before writing it. */
    Payload save(List<Command> meanwhile) {
        SnapshotSource source = capture();
        try {
            applyAll(meanwhile);
            return serialize(source);
        } finally {
            source.close();
        }
    }

    Payload save() {
        return save(List.of());
    }

    /** Does not attribute exceptions, because the stream may fail by an injected fault. */
    @Override
    public void restore(DataInputStream in) throws IOException {
        subject.snapshotOrRestoreAt(lastIndex);
        commit();
        machine.restore(in);
        if (machine instanceof DurableStateMachine durable) {
            durable.checkData();
        }
        commit();
    }

    /** Restores a snapshot and returns the number of bytes left unread. */
    int load(Payload snapshot) {
        ByteArrayInputStream in = new ByteArrayInputStream(snapshot.toByteArray());
        return call(
                () -> "restore()",
                () -> {
                    restore(new DataInputStream(in));
                    return in.available();
                });
    }

    private SnapshotSource capture() {
        commit();
        return call(() -> "snapshot()", machine::snapshot);
    }

    private Payload serialize(SnapshotSource source) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        return call(
                () -> "the snapshot's writeTo()",
                () -> {
                    source.writeTo(new DataOutputStream(bytes));
                    return Payload.wrap(bytes.toByteArray());
                });
    }

    private void commit() {
        if (machine instanceof DurableStateMachine durable) {
            call(
                    () -> "commit()",
                    () -> {
                        durable.commit(List.of());
                        return durable;
                    });
        }
    }

    private <T> T call(Supplier<String> name, Callable<T> method) {
        try {
            return Objects.requireNonNull(method.call(), "the method returned null");
        } catch (Exception | AssertionError | StackOverflowError e) {
            MachineException failure = new MachineException(name.get(), e);
            subject.threw(failure);
            throw failure;
        }
    }
}
