package dev.lockstep.raft.coordination;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.coordination.LeaderElection.Candidate;
import dev.lockstep.raft.coordination.client.lease.LeaseRevocation;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A leader that closes keeps its successor out until its callback has returned. */
@Isolated // reads the log
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class LeaderShutdownTest {
    private final RaftCluster cluster = RaftCluster.real(1);
    private final Coordination member = Coordination.open(cluster.host(cluster.nodes().get(0)));
    private final Warnings warnings = new Warnings(LeaseRevocation.class);
    private final CompletableFuture<Permit> elected = new CompletableFuture<>();
    private final CompletableFuture<Void> toldToStop = new CompletableFuture<>();
    private final CompletableFuture<Void> batchDone = new CompletableFuture<>();
    private Coordination leader = Coordination.connect(member.group());

    @AfterEach
    void close() {
        batchDone.complete(null);
        warnings.close();
        leader.close();
        member.close();
        cluster.close();
    }

    /** Returns a candidate whose callback is in its last batch once it has been told to stop. */
    private Candidate lead() {
        Candidate candidate =
                leader.election("job")
                        .join(
                                "leader",
                                permit -> {
                                    CompletableFuture<Void> lost = permit.lost();
                                    elected.complete(permit);
                                    lost.join();
                                    toldToStop.complete(null);
                                    batchDone.join();
                                });
        elected.join();
        return candidate;
    }

    private CompletableFuture<Permit> succeed() {
        return member.election("job").campaign("successor");
    }

    private void assertNotReplaced() {
        for (int i = 0; i < 10; i++) { // commits after a release that was sent too early
            member.atomicLong("writes").incrementAndGet();
        }
        assertThat(member.election("job").leader().orElseThrow().candidate()).isEqualTo("leader");
    }

    @ParameterizedTest
    @ValueSource(strings = {"client", "candidate", "candidate, then client"})
    void successorWaitsForTheRunningCallback(String closed) {
        Candidate candidate = lead();
        CompletableFuture<Permit> successor = succeed();
        if (closed.contains("candidate")) {
            candidate.close();
        }
        if (closed.contains("client")) {
            var unused = leader.closeAsync();
        }
        toldToStop.join();
        assertThat(elected.join().isHeld()).isFalse();
        assertThat(candidate.isLeader()).isFalse();
        assertNotReplaced();

        batchDone.complete(null);
        assertThat(successor.join().token()).isGreaterThan(elected.join().token());
        assertThat(warnings.lines).isEmpty();
    }

    @Test
    void closingClientLeavesTheQueuesInWhichItWaits() throws Exception {
        lead();
        Permit held = member.lock("other").acquireAsync().join();
        CompletableFuture<Permit> waiter = leader.lock("other").acquireAsync();
        leader.lock("sent after the waiter").acquireAsync().join();
        var unused = leader.closeAsync();
        toldToStop.join();
        held.close();
        assertThat(member.lock("other").acquireAsync().join().isHeld()).isTrue();
        assertThat(waiter).failsWithin(Duration.ofSeconds(30));
        assertThat(warnings.lines).isEmpty();
    }

    @Test
    void closeDoesNotWaitForACallbackThatHasReturned() {
        leader.election("job").join("leader", elected::complete);
        elected.join();
        leader.close();
        assertThat(succeed().join().isHeld()).isTrue();
        assertThat(warnings.lines).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void closeDoesNotWaitForTheCallbackThatCallsIt(boolean closesClient) {
        CompletableFuture<Candidate> candidate = new CompletableFuture<>();
        candidate.complete(
                leader.election("job")
                        .join(
                                "leader",
                                permit -> {
                                    if (closesClient) {
                                        leader.close();
                                    } else {
                                        candidate.join().close();
                                    }
                                    elected.complete(permit);
                                    batchDone.join();
                                }));
        assertThat(elected.join().isHeld()).isFalse();
        assertThat(succeed().join().isHeld()).isTrue();
        assertThat(warnings.lines).isEmpty();
    }

    @Test
    @Tag("slow")
    void stuckCallbackIsReportedAndReplacedWhenItsLeaseExpires() {
        lead();
        leader.close();
        assertNotReplaced();
        assertThat(succeed().join().isHeld()).isTrue();
        assertThat(warnings.lines).singleElement().asString().containsIgnoringCase("election job");
    }

    @Test
    @Tag("slow")
    void shortLeaseIsRenewedDuringTheWait() throws Exception {
        leader.close();
        leader = Coordination.builder().leaseTtl(Duration.ofSeconds(2)).connect(member.group());
        lead();
        CompletableFuture<Boolean> afterTheWait =
                succeed().thenApply(permit -> !warnings.lines.isEmpty());
        leader.close();
        assertThat(afterTheWait.get(30, TimeUnit.SECONDS)).isTrue();
    }
}
