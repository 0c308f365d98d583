package dev.lockstep.raft.testkit.machine;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.runtime.request.KeepAliveMachine;
import dev.lockstep.raft.spi.CheckpointStateMachine;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.LazyResults;
import dev.lockstep.raft.spi.Note;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.spi.StoreReport;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Supplier;

/**
 * A wrapper that also forwards the optional interfaces, by which a host chooses how it runs a state
 * machine. Give a host the {@link #view}, never the wrapper itself.
 */
public abstract class TransparentMachine extends ForwardingMachine
        implements CheckpointStateMachine, LazyResults, KeepAliveMachine {
    static final List<Class<?>> INTERFACES =
            List.of(
                    StateMachine.class,
                    DurableStateMachine.class,
                    CheckpointStateMachine.class,
                    LazyResults.class,
                    KeepAliveMachine.class);

    /** Returns this wrapper with only the interfaces that the wrapped state machine has. */
    public final StateMachine view() {
        return (StateMachine)
                Proxy.newProxyInstance(
                        StateMachine.class.getClassLoader(),
                        INTERFACES.stream()
                                .filter(type -> type.isInstance(delegate()))
                                .toArray(Class<?>[]::new),
                        (proxy, method, arguments) -> {
                            if (method.getName().equals("equals")) {
                                return proxy == arguments[0];
                            }
                            try {
                                return method.invoke(this, arguments);
                            } catch (InvocationTargetException e) {
                                throw e.getTargetException();
                            }
                        });
    }

    private DurableStateMachine durable() {
        return (DurableStateMachine) delegate();
    }

    private CheckpointStateMachine withCheckpoints() {
        return (CheckpointStateMachine) delegate();
    }

    @Override
    public Supplier<Payload> applyLazily(Command command, EventSink events) {
        return ((LazyResults) delegate()).applyLazily(command, events);
    }

    @Override
    public List<Note> open() throws IOException {
        return durable().open();
    }

    @Override
    public boolean hasExistingData() throws IOException {
        return durable().hasExistingData();
    }

    @Override
    public void checkData() throws IOException {
        durable().checkData();
    }

    @Override
    public void commit(List<Note> notes) throws IOException {
        durable().commit(notes);
    }

    @Override
    public void sync() throws IOException {
        durable().sync();
    }

    @Override
    public OptionalLong stateBytes() {
        return durable().stateBytes();
    }

    @Override
    public long pendingWriteBytes() {
        return durable().pendingWriteBytes();
    }

    @Override
    public StoreReport storeReport() {
        return durable().storeReport();
    }

    @Override
    public void clear() throws IOException {
        durable().clear();
    }

    @Override
    public Path checkpointDirectory() {
        return withCheckpoints().checkpointDirectory();
    }

    @Override
    public void checkpoint(Path target) throws IOException {
        withCheckpoints().checkpoint(target);
    }

    @Override
    public void verifyCheckpointFile(Path file) throws IOException {
        withCheckpoints().verifyCheckpointFile(file);
    }

    @Override
    public void restoreCheckpoint(Path source) throws IOException {
        withCheckpoints().restoreCheckpoint(source);
    }
}
