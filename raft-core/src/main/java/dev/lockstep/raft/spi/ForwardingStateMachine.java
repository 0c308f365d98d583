package dev.lockstep.raft.spi;

import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.QuotaUse;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A base class for wrappers of a state machine. It forwards every call, including those that later
 * releases add, so a subclass overrides only the calls that it changes. Every command passes
 * through {@link #applyLazily}:
 *
 * <pre>
 * class Logged extends ForwardingStateMachine {
 *     Logged(StateMachine machine) {
 *         super(machine);
 *     }
 *
 *     &#64;Override
 *     public Supplier&lt;Payload&gt; applyLazily(Command command, EventSink events) {
 *         LOG.debug("Applying {}", command.position());
 *         return super.applyLazily(command, events);
 *     }
 * }
 * </pre>
 *
 * <h2>Durable state machines</h2>
 *
 * <p>A wrapper of a {@link DurableStateMachine} or a {@link CheckpointStateMachine}, such as a
 * {@code RocksStateMachine}, declares that it implements the same interface. This class already has
 * the methods.
 *
 * <p>The other optional interfaces need no declaration. Lockstep looks for {@link MeasuredStore},
 * {@link ComparableState} and {@link DescribedFormat} in the wrapper, and then in its delegate.
 *
 * <h2>Methods to override together</h2>
 *
 * <p>Some work reaches a state machine in two ways. The constructor refuses a subclass that would
 * see only one of them. An override that just calls {@code super} accepts the difference.
 *
 * <ul>
 *   <li>{@link #query} needs {@link #prepareQuery}, if the delegate implements that.
 *   <li>{@link #stateHash} needs {@link #stateHasher}, if the delegate implements that.
 *   <li>Around a {@link CheckpointStateMachine}, {@link #snapshot} and {@link #checkpoint} need
 *       each other, as do {@link #restore} and {@link #restoreCheckpoint}.
 * </ul>
 *
 * <p>The threading rules of {@link StateMachine} apply to the wrapper. Keep replicated state in the
 * delegate, because snapshots, hashes and comparisons cover only that.
 */
public abstract class ForwardingStateMachine implements StateMachine, LazyResults, Closeable {
    private final StateMachine delegate;

    /**
     * Creates a wrapper of a state machine.
     *
     * @throws IllegalArgumentException if the subclass would hide that the delegate is durable or
     *     has checkpoints, or overrides only one of two methods that belong together
     */
    protected ForwardingStateMachine(StateMachine delegate) {
        this.delegate = Objects.requireNonNull(delegate, "delegate");
        WrapperRules.check(getClass(), delegate);
    }

    /** Returns the wrapped state machine. */
    public final StateMachine delegate() {
        return delegate;
    }

    /** Calls {@link #applyLazily}, which is the method to override. */
    @Override
    public final Payload apply(Command command) {
        return apply(command, EventSink.DISCARD);
    }

    /** Calls {@link #applyLazily}, which is the method to override. */
    @Override
    public final Payload apply(Command command, EventSink events) {
        return applyLazily(command, events).get();
    }

    /**
     * Applies a command to the delegate, whether or not that implements {@link LazyResults}. The
     * command has taken effect when this method returns. Only the encoding of its result may be
     * left to the returned supplier, which most replicas never call.
     */
    @Override
    public Supplier<Payload> applyLazily(Command command, EventSink events) {
        if (delegate instanceof LazyResults lazy) {
            return lazy.applyLazily(command, events);
        }
        // A host accepts null from apply, but not from an encoder.
        Payload result = Objects.requireNonNullElse(delegate.apply(command, events), Payload.EMPTY);
        return () -> result;
    }

    /** Forwards the check. A timer's command goes to {@link #validateScheduledPayload} instead. */
    @Override
    public void validateProposal(Payload command) {
        delegate.validateProposal(command);
    }

    @Override
    public void validateScheduledPayload(Payload command) {
        delegate.validateScheduledPayload(command);
    }

    @Override
    public @Nullable CommandSchema commandSchema() {
        return delegate.commandSchema();
    }

    @Override
    public boolean isEssential(Payload command) {
        return delegate.isEssential(command);
    }

    @Override
    public boolean isUpkeep(Payload command) {
        return delegate.isUpkeep(command);
    }

    @Override
    public Map<String, QuotaUse> quotas() {
        return delegate.quotas();
    }

    @Override
    public OptionalLong stateHash() {
        return delegate.stateHash();
    }

    @Override
    public OptionalLong stateHashVersion() {
        return delegate.stateHashVersion();
    }

    @Override
    public @Nullable StateHasher stateHasher() {
        return delegate.stateHasher();
    }

    @Override
    public @Nullable ScheduledCommand<Payload> nextScheduledPayload() {
        return delegate.nextScheduledPayload();
    }

    @Override
    public @Nullable Payload enablingPayload() {
        return delegate.enablingPayload();
    }

    @Override
    public Payload query(Payload query) {
        return delegate.query(query);
    }

    @Override
    public @Nullable PreparedQuery<Payload> prepareQuery(Payload query) {
        return delegate.prepareQuery(query);
    }

    @Override
    public SnapshotSource snapshot() {
        return delegate.snapshot();
    }

    @Override
    public void restore(DataInputStream in) throws IOException {
        delegate.restore(in);
    }

    /** Forwards {@link DurableStateMachine#open}. */
    public List<Note> open() throws IOException {
        return delegateAs(DurableStateMachine.class).open();
    }

    /** Forwards {@link DurableStateMachine#hasExistingData}. */
    public boolean hasExistingData() throws IOException {
        return delegateAs(DurableStateMachine.class).hasExistingData();
    }

    /** Forwards {@link DurableStateMachine#checkData}. */
    public void checkData() throws IOException {
        delegateAs(DurableStateMachine.class).checkData();
    }

    /** Forwards {@link DurableStateMachine#commit}. */
    public void commit(List<Note> notes) throws IOException {
        delegateAs(DurableStateMachine.class).commit(notes);
    }

    /**
     * Forwards {@link DurableStateMachine#expectCommands}. A wrapper that changes the commands'
     * bytes changes them here too, or else the delegate reads nothing ahead.
     */
    public void expectCommands(Iterable<Payload> commands) {
        delegateAs(DurableStateMachine.class).expectCommands(commands);
    }

    /** Forwards {@link DurableStateMachine#sync}. */
    public void sync() throws IOException {
        delegateAs(DurableStateMachine.class).sync();
    }

    /** Forwards {@link DurableStateMachine#clear}. */
    public void clear() throws IOException {
        delegateAs(DurableStateMachine.class).clear();
    }

    /** Forwards {@link DurableStateMachine#stateBytes}. */
    public OptionalLong stateBytes() {
        return delegateAs(DurableStateMachine.class).stateBytes();
    }

    /** Forwards {@link DurableStateMachine#pendingWriteBytes}. */
    public long pendingWriteBytes() {
        return delegateAs(DurableStateMachine.class).pendingWriteBytes();
    }

    /** Forwards {@link DurableStateMachine#storeReport}. */
    public StoreReport storeReport() {
        return delegateAs(DurableStateMachine.class).storeReport();
    }

    /** Forwards {@link DurableStateMachine#storeFindings}. */
    public List<HostFinding> storeFindings() {
        return delegateAs(DurableStateMachine.class).storeFindings();
    }

    /** Forwards {@link CheckpointStateMachine#checkpointDirectory}. */
    public Path checkpointDirectory() {
        return delegateAs(CheckpointStateMachine.class).checkpointDirectory();
    }

    /** Forwards {@link CheckpointStateMachine#checkpoint}. */
    public void checkpoint(Path target) throws IOException {
        delegateAs(CheckpointStateMachine.class).checkpoint(target);
    }

    /** Forwards {@link CheckpointStateMachine#verifyCheckpointFile}. */
    public void verifyCheckpointFile(Path file) throws IOException {
        delegateAs(CheckpointStateMachine.class).verifyCheckpointFile(file);
    }

    /** Forwards {@link CheckpointStateMachine#restoreCheckpoint}. */
    public void restoreCheckpoint(Path source) throws IOException {
        delegateAs(CheckpointStateMachine.class).restoreCheckpoint(source);
    }

    /** Closes the delegate if it is {@link AutoCloseable}. */
    @Override
    public void close() throws IOException {
        if (delegate instanceof AutoCloseable resource) {
            try {
                resource.close();
            } catch (IOException | RuntimeException e) {
                throw e;
            } catch (Exception e) {
                if (e instanceof InterruptedException) {
                    Thread.currentThread().interrupt();
                }
                throw new IOException("the wrapped state machine failed to close: " + e, e);
            }
        }
    }

    private <T> T delegateAs(Class<T> type) {
        if (!type.isInstance(delegate)) {
            throw new IllegalStateException(
                    "%s is used as a %s, but it wraps %s, which is not one. Remove that interface from the wrapper"
                            .formatted(
                                    getClass().getName(),
                                    type.getSimpleName(),
                                    delegate.getClass().getName()));
        }
        return type.cast(delegate);
    }
}
