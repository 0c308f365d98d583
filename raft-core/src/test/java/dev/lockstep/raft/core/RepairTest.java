package dev.lockstep.raft.core;

import static dev.lockstep.raft.core.CoreProbe.HEARTBEAT_NANOS;
import static dev.lockstep.raft.core.CoreProbe.OPTIONS;
import static dev.lockstep.raft.core.CoreProbe.at;
import static dev.lockstep.raft.core.CoreProbe.diskOf;
import static dev.lockstep.raft.core.CoreProbe.entries;
import static dev.lockstep.raft.core.CoreProbe.entry;
import static dev.lockstep.raft.core.CoreProbe.id;
import static dev.lockstep.raft.core.SimDisk.CORRUPTION;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.message.AppendAccepted;
import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.message.EntryCopy;
import dev.lockstep.raft.message.FetchEntry;
import dev.lockstep.raft.message.FetchSnapshot;
import dev.lockstep.raft.message.InstallSnapshot;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.message.RequestPreVote;
import dev.lockstep.raft.message.RequestVote;
import dev.lockstep.raft.message.Resignation;
import dev.lockstep.raft.message.TimeoutNow;
import dev.lockstep.raft.message.VoteReply;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** A log with entries whose positions are known and whose bytes are corrupt (FAST'18). */
class RepairTest {
    private static final long TERM = 3;

    /** Server 1 with the log 1:1 to 1:3 and 2:4 to 2:6, in which entries 2 and 5 are corrupt. */
    private final CoreProbe probe = corrupt(6, List.of(at(1, 2), at(2, 5)));

    private static CoreProbe corrupt(long last, List<LogPosition> corrupt) {
        List<Entry> log = new ArrayList<>(entries(1, 1, 3));
        log.addAll(entries(2, 4, last));
        SimDisk disk = diskOf(TERM, log);
        disk.corrupt = corrupt;
        return CoreProbe.recover(OPTIONS, disk);
    }

    private void receiveAndSync(int from, Message message) {
        probe.receive(from, message);
        probe.syncAll();
    }

    private void append(LogPosition previous, long commit, Entry... entries) {
        receiveAndSync(2, new AppendEntries(TERM, previous, List.of(entries), commit));
    }

    private long acknowledged() {
        List<AppendAccepted> responses = probe.sentTo(2, AppendAccepted.class);
        return responses.get(responses.size() - 1).match();
    }

    @Test
    void corruptReplicaWarnsAndDoesNotCampaign() {
        probe.passDeadlines(20);
        assertThat(probe.core.role()).isEqualTo(Role.FOLLOWER);
        receiveAndSync(2, new TimeoutNow(TERM));
        assertThat(probe.core.role()).isEqualTo(Role.FOLLOWER);
        assertThat(probe.core.term()).isEqualTo(TERM);
        assertThat(probe.sentTo(2, RequestPreVote.class)).isEmpty();
        assertThat(probe.sentTo(2, RequestVote.class)).isEmpty();
        assertThat(probe.effects(Effect.Warned.class))
                .containsExactly(new Effect.Warned(CORRUPTION));
    }

    @Test
    void corruptReplicaVotesByItsKnownPositions() {
        receiveAndSync(2, new RequestVote(TERM + 1, at(2, 5), false));
        assertThat(probe.sentTo(2, VoteReply.class))
                .containsExactly(new VoteReply(TERM + 1, false));
        receiveAndSync(3, new RequestVote(TERM + 1, at(2, 6), false));
        assertThat(probe.sentTo(3, VoteReply.class)).containsExactly(new VoteReply(TERM + 1, true));
    }

    @Test
    void onlyEntriesBeforeTheCorruptionAreAcknowledgedCommittedAndApplied() {
        append(at(2, 6), 6, entry(TERM, 7));
        assertThat(acknowledged()).isEqualTo(1);
        assertThat(probe.core.last()).isEqualTo(at(TERM, 7));
        assertThat(probe.core.commitIndex()).isEqualTo(1);
        assertThat(probe.effects(Effect.Load.class))
                .extracting(Effect.Load::from)
                .containsExactly(1L);
        probe.event(new Event.Loaded(1, List.of(entry(1, 1))));
        assertThat(probe.effects(Effect.Apply.class))
                .containsExactly(new Effect.Apply(List.of(entry(1, 1))));
        probe.event(new Event.Applied(1));
        assertThat(probe.effects(Effect.Load.class)).isEmpty();
    }

    @Test
    void copiesAreRequestedFromPeersInTurnAndRepairEndsOnceTheyAreDurable() {
        append(at(2, 6), 6);
        probe.passDeadlines(2);
        assertThat(probe.sentTo(id(2).node(), FetchEntry.class))
                .contains(new FetchEntry(at(1, 2)), new FetchEntry(at(2, 5)));
        assertThat(probe.sentTo(id(3).node(), FetchEntry.class))
                .contains(new FetchEntry(at(1, 2)), new FetchEntry(at(2, 5)));

        probe.receive(3, new EntryCopy(entry(1, 2)));
        assertThat(probe.effects(Effect.Persist.class).get(0).copies())
                .containsExactly(entry(1, 2));
        probe.append(2, TERM, at(2, 6), List.of(), 6);
        assertThat(probe.core.commitIndex()).as("not durable yet").isEqualTo(1);

        probe.sync();
        assertThat(acknowledged()).isEqualTo(4);
        append(at(2, 6), 6);
        assertThat(probe.core.commitIndex()).isEqualTo(4);
        probe.sent();
        receiveAndSync(2, new EntryCopy(entry(2, 5)));
        assertThat(acknowledged()).isEqualTo(6);
        append(at(2, 6), 6);
        assertThat(probe.core.commitIndex()).isEqualTo(6);
        assertThat(probe.effects(Effect.Warned.class))
                .containsExactly(new Effect.Warned(CORRUPTION), new Effect.Warned(null));
    }

    @Test
    void copyOfAnotherTermIsRejected() {
        receiveAndSync(2, new EntryCopy(entry(2, 2)));
        receiveAndSync(2, new EntryCopy(entry(1, 3))); // not corrupt
        assertThat(probe.effects(Effect.Persist.class)).isEmpty();
    }

    @Test
    void repairedConfigurationTakesEffectAgain() {
        ReplicaId added = new ReplicaId(id(3).node(), new UUID(4, 4));
        Membership next = Membership.ofVoters(List.of(id(1), id(2), added));
        receiveAndSync(2, new EntryCopy(CoreProbe.configuration(2, 5, next)));
        List<Effect.ConfigurationChanged> changes =
                probe.effects(Effect.ConfigurationChanged.class);
        assertThat(changes.get(changes.size() - 1))
                .isEqualTo(new Effect.ConfigurationChanged(5, next, false));
    }

    @Test
    void onlyALeaderOfALaterTermTruncatesCorruptEntries() {
        append(at(1, 1), 1, entry(1, 2), entry(TERM, 3));
        assertThat(probe.core.last()).isEqualTo(at(TERM, 3));
        probe.sent();
        receiveAndSync(2, new EntryCopy(entry(1, 2)));
        assertThat(acknowledged()).as("the other one has left the log").isEqualTo(3);
        assertThat(probe.effects(Effect.Warned.class))
                .containsExactly(new Effect.Warned(CORRUPTION), new Effect.Warned(null));
    }

    @Test
    void snapshotRepairsEntriesThatAllPeersHaveCompacted() {
        receiveAndSync(2, new InstallSnapshot(TERM, at(2, 4), 4, id(2)));
        assertThat(probe.sentTo(2, FetchSnapshot.class)).hasSize(1);
        assertThat(probe.sentTo(2, AppendAccepted.class)).isEmpty();
    }

    @Test
    void corruptReplicaServesCopiesOfItsIntactEntries() {
        receiveAndSync(3, new FetchEntry(at(2, 4)));
        assertThat(probe.effects(Effect.Load.class)).containsExactly(new Effect.Load(4, 1));
        probe.event(new Event.Loaded(4, List.of(entry(2, 4))));
        assertThat(probe.sentTo(3, EntryCopy.class)).containsExactly(new EntryCopy(entry(2, 4)));
        for (LogPosition unknown : List.of(at(2, 5), at(1, 4), at(3, 7))) {
            receiveAndSync(3, new FetchEntry(unknown));
            assertThat(probe.effects(Effect.Load.class)).as("%s", unknown).isEmpty();
        }
    }

    @Test
    void transientReadFailureIsRetried() {
        CoreProbe follower = CoreProbe.follower(3, 1, 1, 1, 1, 1, 1);
        follower.append(2, 1, at(1, 5), List.of(), 5);
        follower.effects();
        follower.event(new Event.EntryCorrupt(at(1, 1), CORRUPTION));
        follower.passDeadlines(20);
        assertThat(follower.effects()).contains(new Effect.Load(1, 1));
        follower.event(new Event.Loaded(1, List.of(entry(1, 1))));
        assertThat(follower.effects(Effect.Warned.class)).containsExactly(new Effect.Warned(null));
    }

    @Test
    void leaderThatFindsCorruptionStepsDownAndReportsIt() {
        CoreProbe leader = CoreProbe.leader(3, 2, 1, 1, 1, 1, 1);
        leader.event(new Event.EntryCorrupt(at(1, 3), CORRUPTION));
        assertThat(leader.core.role()).isEqualTo(Role.FOLLOWER);
        assertThat(leader.sentTo(2, Resignation.class)).hasSize(1);
        assertThat(leader.effects(Effect.Warned.class))
                .containsExactly(new Effect.Warned(CORRUPTION));
        leader.passDeadlines(10);
        assertThat(leader.core.role()).isEqualTo(Role.FOLLOWER);
        leader.receive(2, new EntryCopy(entry(1, 3)));
        leader.syncAll();
        for (int i = 0; i < 10 && leader.core.role() == Role.FOLLOWER; i++) {
            leader.passDeadlines(1);
        }
        assertThat(leader.core.role()).isNotEqualTo(Role.FOLLOWER);
    }

    @Test
    void nextCopiesAreRequestedAsSoonAsABatchHasArrived() {
        List<LogPosition> lost = LongStream.rangeClosed(4, 43).mapToObj(i -> at(2, i)).toList();
        CoreProbe many = corrupt(43, lost);
        many.event(Event.Wake.INSTANCE);
        int came = 0;
        while (came < lost.size()) { // no time passes
            many.syncAll();
            List<FetchEntry> requested = requested(many);
            assertThat(requested).hasSizeBetween(1, 16);
            for (FetchEntry fetch : requested) {
                assertThat(fetch.position()).isEqualTo(lost.get(came++));
                many.receive(2, new EntryCopy(entry(2, fetch.position().index())));
            }
        }
    }

    @Test
    void copyRequestsAreLimitedByDiskProgress() {
        List<LogPosition> lost = LongStream.rangeClosed(4, 43).mapToObj(i -> at(2, i)).toList();
        CoreProbe many = corrupt(43, lost);
        many.event(Event.Wake.INSTANCE);
        for (FetchEntry fetch : requested(many)) {
            many.receive(2, new EntryCopy(entry(2, fetch.position().index())));
        }
        for (int i = 0; i < 10; i++) {
            many.passTime(HEARTBEAT_NANOS);
            while (many.unsynced() > 0) {
                many.syncSilently(); // releases any held request; the core still waits for its disk
            }
            assertThat(requested(many)).isEmpty();
        }
    }

    private static List<FetchEntry> requested(CoreProbe probe) {
        List<FetchEntry> requested = new ArrayList<>();
        requested.addAll(probe.sentTo(id(2).node(), FetchEntry.class));
        requested.addAll(probe.sentTo(id(3).node(), FetchEntry.class));
        return requested;
    }
}
