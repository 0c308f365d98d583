package dev.lockstep.raft.spi;

import dev.lockstep.raft.model.Payload;

/** A state machine that publishes events to subscribers while it applies commands. */
public interface PublishingStateMachine extends StateMachine {
    @Override
    Payload apply(Command command, EventSink events);

    /** Applies a command and discards its events. */
    @Override
    default Payload apply(Command command) {
        return apply(command, EventSink.DISCARD);
    }
}
