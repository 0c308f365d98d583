package dev.lockstep.raft.runtime.request;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.Stamped;
import dev.lockstep.raft.runtime.loop.Callbacks;
import dev.lockstep.raft.spi.ReadLevel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import org.junit.jupiter.api.Test;

/**
 * Known Raft bugs that these tests guard against:
 *
 * <ul>
 *   <li>A read after a restart sees index 0 (scenario {@code reads-after-restart}).
 * </ul>
 */
class ReadsTest {
    private static final long FIRST_ID = 700;

    private final Reads reads = new Reads(FIRST_ID);
    private final List<String> run = new ArrayList<>();
    private final List<String> ended = new ArrayList<>();
    private final List<NotDone.Reason> reasons = new ArrayList<>();

    private void add(String question, long deadlineNanos) {
        add(question, 0, deadlineNanos, ReadLevel.LINEARIZABLE);
    }

    private void add(String question, long startNanos, long deadlineNanos, ReadLevel level) {
        reads.add(read(question, startNanos, deadlineNanos), level);
    }

    private static PendingRead<?> read(String question, long startNanos, long deadlineNanos) {
        return new PendingRead<>(
                new Callbacks(Runnable::run, null),
                null,
                Stamped::new,
                Payload.of(question),
                startNanos,
                deadlineNanos,
                new PendingBytes(new LongAdder()));
    }

    /** Sends the single pending request and returns its id. */
    private long sendRequest(long nowNanos) {
        List<Event.Read> questions = new ArrayList<>();
        reads.requestIndex(nowNanos, questions::add);
        assertThat(questions).hasSize(1);
        assertThat(questions.get(0).byLease()).isFalse();
        return questions.get(0).id();
    }

    private void ready(long id, long index) {
        reads.ready(id, index, null);
    }

    private static ReadLevel stale(long nanos) {
        return ReadLevel.boundedStaleness(Duration.ofNanos(nanos));
    }

    private void runAt(long dispatchedIndex) {
        reads.run(
                dispatchedIndex, batch -> batch.forEach(read -> run.add(read.query().asString())));
    }

    private void expire(long now) {
        reads.expire(
                now,
                (read, why) -> {
                    ended.add(read.query().asString());
                    reasons.add(why.reason());
                });
    }

    @Test
    void failedSubmissionIsRetriedWithLaterReads() {
        add("a", 50);
        add("b", 50);
        add("c", 50);
        ready(sendRequest(1), 5);
        assertThatThrownBy(
                        () ->
                                reads.run(
                                        5,
                                        batch -> {
                                            throw new InternalError("no memory");
                                        }))
                .hasMessage("no memory");
        runAt(5);
        assertThat(run).contains("a", "b", "c");
        runAt(5);
        assertThat(run).doesNotHaveDuplicates();
    }

    @Test
    void newReadsShareOneRequest() {
        add("a", 100);
        add("b", 100);
        long id = sendRequest(1);
        assertThat(reads.hasFresh()).isFalse();
        ready(id, 7);
        runAt(7);
        assertThat(run).containsExactly("a", "b");
        assertThat(reads.awaitsIndex()).isFalse();
    }

    @Test
    void readsWaitUntilTheirIndexIsDispatched() {
        add("a", 100);
        ready(sendRequest(1), 7);
        runAt(6);
        assertThat(run).isEmpty();
        runAt(8);
        assertThat(run).containsExactly("a");
        runAt(9);
        assertThat(run).as("run once").hasSize(1);
    }

    @Test
    void responseAppliesOnlyToTheRequestThatItNames() {
        add("a", 100);
        long first = sendRequest(1);
        add("b", 100);
        long second = sendRequest(2);
        assertThat(second).isNotEqualTo(first);
        ready(second, 9);
        runAt(9);
        assertThat(run).containsExactly("b");
        ready(first, 3);
        ready(first, 3);
        runAt(9);
        assertThat(run).containsExactly("b", "a");
    }

    @Test
    void idsStartAtTheGivenValueSoOldResponsesAreIgnored() {
        add("a", 100);
        assertThat(sendRequest(1)).isEqualTo(FIRST_ID + 1);
    }

    @Test
    void refusedReadsAreRequestedAgain() {
        add("a", 100);
        reads.refused(sendRequest(1));
        assertThat(reads.hasFresh()).isTrue();
        ready(sendRequest(2), 1);
        runAt(1);
        assertThat(run).containsExactly("a");
    }

    @Test
    void timedOutRequestIsRetriedUnderANewId() {
        add("a", 100);
        long first = sendRequest(10);
        add("b", 100);
        long second = sendRequest(20);
        reads.retry(9);
        assertThat(reads.hasFresh()).isFalse();
        reads.retry(10);
        assertThat(reads.hasFresh()).isTrue();
        long again = sendRequest(30);
        ready(again, 5);
        ready(second, 5);
        runAt(5);
        assertThat(run).containsExactly("a", "b");
        ready(first, 1); // late: the reads completed under the other id
        runAt(50);
        assertThat(run).containsExactly("a", "b");
        assertThat(reads.awaitsIndex()).isFalse();
    }

    /** Otherwise no read would complete if every response takes longer than the retry timeout. */
    @Test
    void responseToAnEarlierRequestAlsoCounts() {
        add("a", 100);
        long first = sendRequest(10);
        reads.retry(10);
        add("b", 100);
        long again = sendRequest(20);
        reads.retry(20);
        ready(first, 5);
        runAt(5);
        assertThat(run).containsExactly("a");
        long third = sendRequest(30);
        reads.refused(again);
        assertThat(reads.hasFresh()).as("the read had already been requested again").isFalse();
        ready(third, 6);
        runAt(6);
        assertThat(run).containsExactly("a", "b");
        assertThat(reads.awaitsIndex()).isFalse();
    }

    /** Retries go on while the leader's messages arrive but it receives none. */
    @Test
    void readWithoutADeadlineKeepsOnlyItsLatestRequests() {
        add("a", Long.MAX_VALUE);
        List<Long> ids = new ArrayList<>();
        for (int now = 0; now < 1_000; now++) {
            reads.retry(now - 1);
            reads.forget(now - 8);
            ids.add(sendRequest(now));
        }
        ids.subList(0, 992).forEach(id -> ready(id, 5));
        runAt(5);
        assertThat(run).isEmpty();
        ready(ids.get(992), 5);
        runAt(5);
        assertThat(run).containsExactly("a");
    }

    /** The read's lease had expired by the time that the state machine reached it. */
    @Test
    void readAddedAgainNeedsANewIndex() {
        PendingRead<?> read = read("a", 0, 100);
        reads.add(read, ReadLevel.LINEARIZABLE);
        ready(sendRequest(1), 3);
        runAt(3);
        reads.add(read, ReadLevel.LINEARIZABLE);
        ready(sendRequest(2), 5);
        runAt(5);
        assertThat(run).containsExactly("a", "a");
    }

    @Test
    void readsExpireInEveryStage() {
        add("ready", 100);
        ready(sendRequest(1), 9);
        add("asked", 100);
        long asked = sendRequest(2);
        add("fresh", 100);
        add("later", 200);
        assertThat(reads.deadlineNanos()).isEqualTo(100);
        expire(99);
        assertThat(ended).isEmpty();
        expire(100);
        assertThat(ended).containsExactlyInAnyOrder("ready", "asked", "fresh");
        assertThat(reasons)
                .containsExactlyInAnyOrder(
                        NotDone.Reason.BEHIND, NotDone.Reason.NO_LEADER, NotDone.Reason.NO_LEADER);
        assertThat(reads.deadlineNanos()).isEqualTo(200);
        ready(asked, 1);
        runAt(9);
        assertThat(run).isEmpty();
    }

    @Test
    void sequentialReadWaitsForItsIndexWithoutARequest() {
        add("a", 0, 100, ReadLevel.sequential(7));
        add("b", 0, 100, ReadLevel.sequential(5));
        assertThat(reads.awaitsIndex()).isFalse();
        runAt(4);
        assertThat(run).isEmpty();
        runAt(6);
        assertThat(run).containsExactly("b");
        assertThat(reads.isEmpty()).isFalse();
        runAt(7);
        assertThat(run).containsExactly("b", "a");
    }

    @Test
    void sequentialReadThatIsAheadOfTheReplicaEndsAtItsDeadlineAndReportsIt() {
        add("a", 0, 100, ReadLevel.sequential(7));
        runAt(6);
        expire(99);
        assertThat(ended).isEmpty();
        expire(100);
        assertThat(ended).containsExactly("a");
        assertThat(reasons).containsExactly(NotDone.Reason.BEHIND);
        assertThat(reads.isEmpty()).isTrue();
    }

    @Test
    void staleReadReusesAReadIndexRequestedWithinItsBound() {
        add("asked", 1_000, 9_000, ReadLevel.LINEARIZABLE);
        ready(sendRequest(1_010), 7); // the index is as old as its request
        runAt(7);
        add("fits", 1_060, 9_000, stale(50));
        assertThat(reads.hasFresh()).isFalse();
        runAt(7);
        assertThat(run).containsExactly("asked", "fits");
        add("too old", 1_061, 9_000, stale(50));
        assertThat(reads.hasFresh()).isTrue();
        runAt(8);
        assertThat(run).hasSize(2);
    }

    @Test
    void staleReadWaitsUntilTheReusedIndexIsDispatched() {
        add("asked", 1_000, 9_000, ReadLevel.LINEARIZABLE);
        ready(sendRequest(1_010), 7);
        add("stale", 1_020, 9_000, stale(50));
        runAt(6);
        assertThat(run).isEmpty();
        runAt(7);
        assertThat(run).containsExactly("asked", "stale");
    }

    @Test
    void staleReadRequestsAnIndexIfNoneIsKnown() {
        add("a", 0, 100, stale(1_000_000));
        assertThat(reads.hasFresh()).isTrue();
    }

    @Test
    void zeroStalenessNeedsARequestSentAfterTheRead() {
        add("asked", 1_000, 9_000, ReadLevel.LINEARIZABLE);
        ready(sendRequest(1_010), 7);
        add("now", 1_011, 9_000, stale(0));
        assertThat(reads.hasFresh()).isTrue();
    }

    @Test
    void lateResponseToAnEarlierRequestIsNotMistakenForTheLatest() {
        add("a", 0, 9_000, ReadLevel.LINEARIZABLE);
        long first = sendRequest(100);
        add("b", 0, 9_000, ReadLevel.LINEARIZABLE);
        long second = sendRequest(200);
        ready(second, 8);
        ready(first, 7);
        runAt(8);
        add("c", 210, 9_000, stale(20));
        runAt(7);
        assertThat(run).as("needs index 8").doesNotContain("c");
        runAt(8);
        assertThat(run).contains("c");
    }

    @Test
    void leaseReadsUseASeparateRequestThatServesNoStaleRead() {
        add("a", 1_000, 9_000, ReadLevel.LINEARIZABLE);
        add("b", 1_000, 9_000, ReadLevel.LEASE);
        List<Event.Read> questions = new ArrayList<>();
        reads.requestIndex(1_000, questions::add);
        assertThat(questions)
                .containsExactly(
                        new Event.Read(FIRST_ID + 1, false), new Event.Read(FIRST_ID + 2, true));
        ready(FIRST_ID + 2, 7);
        runAt(7);
        assertThat(run).containsExactly("b");
        add("c", 1_001, 9_000, stale(1_000));
        assertThat(reads.hasFresh()).as("c needs its own request").isTrue();
        reads.refused(FIRST_ID + 1);
        ready(sendRequest(1_002), 7);
        runAt(7);
        assertThat(run).containsExactly("b", "c", "a");
    }

    @Test
    void refusedLeaseReadIsRetriedAsALeaseRead() {
        add("a", 1_000, 9_000, ReadLevel.LEASE);
        List<Event.Read> questions = new ArrayList<>();
        reads.requestIndex(1_000, questions::add);
        reads.refused(FIRST_ID + 1);
        assertThat(reads.hasFresh()).isTrue();
        reads.requestIndex(1_001, questions::add);
        assertThat(questions).extracting(Event.Read::byLease).containsExactly(true, true);
        expire(9_000);
        assertThat(ended).containsExactly("a");
    }

    @Test
    void readLevelsValidateTheirArguments() {
        assertThatThrownBy(() -> ReadLevel.sequential(-1)).hasMessageContaining("-1");
        assertThatThrownBy(() -> stale(-1)).hasMessageContaining("between 0 and");
        assertThatThrownBy(() -> ReadLevel.boundedStaleness(Duration.ofDays(366)))
                .hasMessageContaining("between 0 and");
        assertThat(ReadLevel.boundedStaleness(Duration.ofDays(365))).isNotNull();
    }

    @Test
    void runningReadSurvivesFailWaitingAndKeepsItsDeadline() {
        reads.running(read("running", 0, 100));
        add("ready", 200);
        ready(sendRequest(1), 9);
        add("asked", 50);
        sendRequest(2);
        add("fresh", 200);
        reads.failWaiting(read -> ended.add(read.query().asString()));
        assertThat(ended).containsExactlyInAnyOrder("ready", "asked", "fresh");
        assertThat(reads.awaitsIndex()).isFalse();
        ended.clear();
        expire(50);
        assertThat(reads.deadlineNanos()).isEqualTo(100);
        expire(100);
        assertThat(ended).containsExactly("running");
        assertThat(reads.isEmpty()).isTrue();
    }

    @Test
    void failAllFailsEachReadOnce() {
        add("ready", 100);
        ready(sendRequest(1), 9);
        add("asked", 100);
        sendRequest(2);
        add("fresh", 100);
        reads.failAll(read -> ended.add(read.query().asString()));
        assertThat(ended).containsExactlyInAnyOrder("ready", "asked", "fresh");
        assertThat(reads.isEmpty()).isTrue();
        reads.failAll(read -> ended.add("again"));
        assertThat(ended).hasSize(3);
    }
}
