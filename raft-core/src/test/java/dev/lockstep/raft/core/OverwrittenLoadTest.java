package dev.lockstep.raft.core;

import static dev.lockstep.raft.core.CoreProbe.at;
import static dev.lockstep.raft.core.CoreProbe.entries;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.message.AppendRejected;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.RaftOptions;
import org.junit.jupiter.api.Test;

/** Only committed entries reach the state machine. */
class OverwrittenLoadTest {
    @Test
    void entriesLoadedByAFormerLeaderAreNotAppliedAfterTheyAreOverwritten() {
        RaftOptions small =
                RaftOptions.defaults()
                        .with()
                        .cacheBytes(0)
                        .maxUncommittedBytes(1)
                        .maxApplyingBytes(1)
                        .build();
        CoreProbe old = CoreProbe.leader(small, 3, 2, 1, 1);
        old.receive(2, new AppendRejected(2, 2, at(1, 1)));
        assertThat(old.effects(Effect.Load.class)).hasSize(1); // a slow load from index 2

        // The next leader overwrites all of it and commits; the state machine takes one at a time.
        old.append(3, 3, LogPosition.ZERO, entries(3, 1, 2), 2);
        old.syncAll();
        old.event(new Event.Applied(1));
        assertThat(old.effects(Effect.Load.class)).containsExactly(new Effect.Load(2, 1));
        old.event(new Event.Loaded(2, entries(1, 2, 2)));
        old.event(new Event.Loaded(2, entries(3, 2, 2)));

        assertThat(old.effects(Effect.Apply.class))
                .flatExtracting(Effect.Apply::entries)
                .containsExactlyElementsOf(entries(3, 1, 2));
    }
}
