package dev.lockstep.raft.runtime.proposal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.run.Entries;
import dev.lockstep.raft.run.Runs;
import dev.lockstep.raft.runtime.request.Completion;
import dev.lockstep.raft.runtime.request.PendingBytes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Each call of a run keeps its own outcome when the run is cut. */
class AppendedProposalsTest {
    private final LocalProposals local =
            new LocalProposals(
                    Duration.ofMillis(50),
                    Duration.ofSeconds(1),
                    new PendingBytes(new LongAdder()),
                    () -> 99,
                    (task, count) -> task.run());
    private final AppendedProposals appended = new AppendedProposals(local);
    private final List<Proposal> run = new ArrayList<>();
    private final List<String> outcomes = new ArrayList<>();

    /** Appends five commands in term 2. Each has its index as its deadline. */
    @BeforeEach
    void appendRun() {
        for (long index = 11; index <= 15; index++) {
            run.add(append(2, index));
        }
    }

    private Proposal append(long term, long index) {
        Completion completion =
                new Completion() {
                    @Override
                    public void done(long at, Payload result) {
                        outcomes.add(index + " done");
                    }

                    @Override
                    public void notDone(NotDone cause) {
                        outcomes.add(index + " " + cause.reason());
                    }

                    @Override
                    public void unknown(OutcomeUnknown cause) {
                        outcomes.add(index + " unknown");
                    }
                };
        Proposal proposal = new Proposal(index, Payload.EMPTY, completion, index);
        local.add(proposal);
        appended.add(proposal, term, index);
        return proposal;
    }

    @Test
    void commandsAfterTheCutOfANewLeaderAreNotDone() {
        Entries committed =
                Entries.join(
                        Runs.commands(2, 10, "", "", ""), Runs.commands(3, 13, "", "", "", ""));

        assertThat(appended.takeFor(committed))
                .containsExactly(null, run.get(0), run.get(1), null, null, null, null);
        assertThat(outcomes).containsExactly("13 OVERWRITTEN", "14 OVERWRITTEN", "15 OVERWRITTEN");
        assertThat(local.unfinished()).isEqualTo(2);
        appended.applied(16);
        assertThat(local.unfinished()).isZero();
        assertThat(appended.hasPending()).isFalse();
    }

    @Test
    void onlyUncommittedCommandsAreUnknownWhenLeadershipEnds() {
        appended.leadershipLost(12);
        Proposal ofNextTerm = append(4, 14);

        assertThat(outcomes).containsExactlyInAnyOrder("13 unknown", "14 unknown", "15 unknown");
        assertThat(
                        appended.takeFor(
                                Entries.join(
                                        Runs.commands(2, 11, "", ""),
                                        Runs.commands(4, 13, "", ""))))
                .containsExactly(run.get(0), run.get(1), null, ofNextTerm);
    }

    @Test
    void snapshotCoversOnlyTheCommandsUpToItsIndex() {
        assertThat(appended.takeFor(Runs.commands(2, 11, ""))).containsExactly(run.get(0));
        appended.coveredBySnapshot(13);

        assertThat(outcomes).containsExactly("12 unknown", "13 unknown");
        assertThat(appended.takeFor(Runs.commands(2, 14, "", "")))
                .containsExactly(run.get(3), run.get(4));
    }

    @Test
    void eachCommandExpiresAtItsOwnDeadline() {
        local.expire(12, null);
        assertThat(outcomes).containsExactly("11 unknown", "12 unknown");
        assertThat(appended.hasPending()).isTrue();

        local.expire(15, null);
        appended.leadershipLost(0);
        assertThat(outcomes).hasSize(5);
        assertThat(appended.hasPending()).isFalse();
    }

    @Test
    void expiredCommandsAreForgottenBeforeTheyCommit() {
        appended.addForwarded(run.getFirst().completion, 2, 16);
        append(2, 17);
        Proposal later = append(2, 18);
        local.expire(17, null);
        appended.forgetExpired();

        Proposal[] waiting = appended.takeFor(Runs.commands(2, 11, "", "", "", "", "", "", "", ""));
        assertThat(waiting).filteredOn(each -> each != null).hasSize(2).endsWith(later);
        assertThat(waiting[5]).as("the forwarded one").isNotNull();
    }

    @Test
    void onlyLocalProposalsOfThisLeadershipHoldAWave() {
        appended.addForwarded(run.getFirst().completion, 2, 16);
        assertThat(appended.lastIndex()).isEqualTo(16);
        assertThat(appended.lastLocalIndex()).isEqualTo(15);
        appended.leadershipLost(16);
        assertThat(appended.lastLocalIndex()).isZero();
    }

    @Test
    void runThatIsAppliedInPartsEndsEachPartSeparately() {
        assertThat(appended.takeFor(Runs.commands(2, 11, "", ""))).hasSize(2).doesNotContainNull();
        assertThat(appended.lastIndex()).isEqualTo(15);
        assertThat(appended.takeFor(Runs.commands(2, 13, "", "", ""))).doesNotContainNull();
        assertThat(appended.lastIndex()).isZero();
        appended.applied(12);
        assertThat(local.unfinished()).isEqualTo(3);
    }
}
