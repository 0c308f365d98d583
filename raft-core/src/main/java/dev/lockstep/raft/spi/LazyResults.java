package dev.lockstep.raft.spi;

import dev.lockstep.raft.model.Payload;
import java.util.function.Supplier;

/**
 * A state machine that encodes a command's result only on demand. Lockstep calls {@link
 * #applyLazily} instead of {@code apply} for commands outside sessions, whose results only the
 * replica that responds needs. Every {@code TypedStateMachine} implements this interface.
 */
public interface LazyResults {
    /**
     * Applies a committed command, with the same effect as {@link StateMachine#apply(Command,
     * EventSink)}.
     *
     * @return the encoder of the result, which runs at most once, before any other call. It must
     *     not change the state. If it throws, the proposal fails with {@code OutcomeUnknown} and
     *     the replica continues
     */
    Supplier<Payload> applyLazily(Command command, EventSink events);
}
