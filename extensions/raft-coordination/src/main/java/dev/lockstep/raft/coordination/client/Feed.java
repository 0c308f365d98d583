package dev.lockstep.raft.coordination.client;

import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/** The progress of something that follows the group's events. Callable on any thread. */
interface Feed {
    /** Returns the log index through which the events have been passed on. */
    long index();

    /** Returns the latest request for events, which is not done while there is nothing new. */
    @Nullable Future<?> poll();
}
