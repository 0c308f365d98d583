package dev.lockstep.raft.core;

import static dev.lockstep.raft.core.CoreProbe.at;
import static dev.lockstep.raft.core.CoreProbe.logFrom;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.core.event.PersistToken;
import dev.lockstep.raft.message.Heartbeat;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * A finished write confirms entries only in its term, and only those that are still in the log.
 *
 * <p>Known Raft bugs that these tests guard against:
 *
 * <ul>
 *   <li>A persist token of an earlier leadership confirms other entries, an ABA problem (scenario
 *       {@code persistence-tokens}).
 * </ul>
 */
class PersistTokenTest {
    @Test
    void tokenOfAnEarlierTermConfirmsNothing() {
        CoreProbe probe = CoreProbe.follower(3, 4);
        probe.append(2, 4, at(0, 0), logFrom(1, 4, 4), 0);
        probe.receive(3, new Heartbeat(5, 0, 1));
        probe.sync();
        assertThat(probe.core.state.disk.durableIndex()).isZero();
        probe.sync();
        assertThat(probe.core.state.disk.durableIndex()).isEqualTo(2);
    }

    /**
     * The position was written, truncated and written again. The first write cannot confirm the
     * last.
     */
    @Test
    void tokenDoesNotConfirmALaterWriteOfTheSamePosition() {
        CoreProbe probe = CoreProbe.follower(3, 4, 1);
        probe.append(2, 4, at(1, 1), logFrom(2, 3), 0);
        PersistToken first = probe.syncSilently();
        probe.append(3, 5, at(1, 1), logFrom(2, 5), 0);
        probe.append(2, 6, at(1, 1), logFrom(2, 3), 0);
        assertThat(probe.core.last()).isEqualTo(at(3, 2));
        probe.event(new Event.Persisted(first));
        assertThat(probe.core.state.disk.durableIndex()).isZero();
    }

    @Test
    void firstSyncOfATermConfirmsTheWholeLog() {
        CoreProbe probe = CoreProbe.follower(3, 4, 1, 2, 2);
        assertThat(probe.core.state.disk.durableIndex()).isZero();
        probe.append(2, 5, at(2, 3), List.of(), 0);
        probe.sync();
        assertThat(probe.core.state.disk.durableIndex()).isEqualTo(3);
    }

    @Test
    void truncationLowersTheDurableIndex() {
        CoreProbe probe = CoreProbe.follower(3, 4, 4, 4, 4);
        probe.receive(3, new Heartbeat(5, 0, 1));
        probe.syncAll();
        assertThat(probe.core.state.disk.durableIndex()).isEqualTo(3);
        probe.append(3, 5, at(4, 1), logFrom(2, 5, 5), 0);
        assertThat(probe.core.state.disk.durableIndex()).isEqualTo(1);
    }
}
