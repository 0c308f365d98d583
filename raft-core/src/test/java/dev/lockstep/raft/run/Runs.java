package dev.lockstep.raft.run;

import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.Payload;
import java.util.List;
import java.util.stream.Stream;

/** Builds runs for tests. */
public final class Runs {
    private Runs() {}

    public static Run of(long term, long firstIndex, EntryKind kind, String... payloads) {
        List<Payload> all = Stream.of(payloads).map(Payload::of).toList();
        return Run.of(new Entry(term, firstIndex, kind, 100, all.getFirst()))
                .followedBy(all.subList(1, all.size()));
    }

    public static Run commands(long term, long firstIndex, String... payloads) {
        return of(term, firstIndex, EntryKind.COMMAND, payloads);
    }

    /** Returns whether a run keeps no other entries reachable. */
    @SuppressWarnings("ReferenceEquality") // the very same object is meant
    public static boolean isCompact(Run run) {
        return run.compact() == run;
    }

    /** Returns whether a payload keeps little more than its own bytes reachable. */
    @SuppressWarnings("ReferenceEquality") // the very same object is meant
    public static boolean isCompact(Payload payload) {
        return payload.compact() == payload;
    }
}
