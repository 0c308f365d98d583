package dev.lockstep.raft.node;

import static dev.lockstep.raft.node.ThreeHosts.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.runtime.LoggedLines;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;

/** Health checks, errors and log messages while a cluster is being set up. */
@Timeout(60)
@Isolated
class StartupDiagnosticsTest {
    private static final Payload ONE = Payload.of(1);
    private static final RaftOptions FAST =
            RaftOptions.defaults()
                    .with()
                    .heartbeatInterval(Duration.ofMillis(25))
                    .electionTimeout(Duration.ofMillis(250))
                    .build();
    private static final RaftOptions IMPATIENT =
            FAST.with().proposalTimeout(Duration.ofMillis(600)).build();

    private final ThreeHosts three = new ThreeHosts(FAST);
    private final LoggedLines log = new LoggedLines("dev.lockstep.raft.runtime");

    @AfterEach
    void close() throws Exception {
        three.close();
        log.close();
    }

    @Test
    void firstHealthCheckIsReady() throws Exception {
        three.options(RaftOptions.defaults()).startAll(SumMachine::new);
        for (String node : ThreeHosts.NODES) {
            get(three.on(node).awaitLeader());
            assertThat(three.sumOn(node)).isZero();
            assertThat(three.host(node).health().notReady()).isEmpty();
        }
    }

    @Test
    @Tag("slow")
    void failuresNameTheNodeThatBootstrapWaitsFor() throws Exception {
        three.options(IMPATIENT).start("n1", new SumMachine());
        three.start("n3", new SumMachine());
        RaftGroup group = three.on("n1");
        String cause = "bootstrap is waiting for [n2]";
        CompletableFuture<Long> ready = group.awaitReady();
        await().until(() -> !warnings("waits for [n2] to open the group").isEmpty());
        assertCallsName(group, cause);
        assertThatThrownBy(
                        () ->
                                get(
                                        group.changeMembers(
                                                MembershipChange.builder().remove("n2").build())))
                .hasMessageContaining(cause);
        group.close();
        assertThatThrownBy(() -> get(ready)).hasMessageContaining(cause);
    }

    @Test
    void editingPeersWarnsOnBothSides() throws Exception {
        get(three.startAlone("n1").open("sum", new SumMachine()).propose(ONE));
        three.stop("n1");
        three.options(IMPATIENT).startAll(SumMachine::new);
        await().untilAsserted(
                        () ->
                                assertThat(warnedPairs())
                                        .containsExactlyInAnyOrder(
                                                "sum on n1: n2",
                                                "sum on n1: n3",
                                                "sum on n2: n2",
                                                "sum on n3: n3"));
        assertCallsName(three.on("n2"), "n2 is not a member");
    }

    @Test
    void subsetsJoiningNodesAndRemovedMembersCauseNoWarning() throws Exception {
        RaftHost alone = three.startAlone("n1");
        for (String name : List.of("joined", "mistake")) {
            get(alone.open(name, new SumMachine()).awaitReady());
        }
        three.stop("n1");
        three.startAll(SumMachine::new);
        get(three.on("n3").awaitReady());
        String removed = three.leader().equals("n3") ? "n2" : "n3";
        get(
                three.on(three.leader())
                        .changeMembers(MembershipChange.builder().remove(removed).build()));
        three.stop(removed);
        three.start(removed, new SumMachine());
        for (String node : ThreeHosts.NODES) {
            three.host(node).open("subset", List.of(NodeId.of("n1")), new SumMachine());
        }
        get(three.host("n1").group("subset").awaitReady());
        three.host("n1").open("joined", new SumMachine());
        get(three.host("n2").join("joined", new SumMachine()).awaitReady());

        // This group's warnings are due last, so they show that the other grace periods are over.
        three.host("n1").open("mistake", new SumMachine());
        three.host("n2").open("mistake", new SumMachine());
        await().untilAsserted(
                        () ->
                                assertThat(warnedPairs())
                                        .containsExactlyInAnyOrder(
                                                "mistake on n1: n2", "mistake on n2: n2"));
    }

    private List<String> warnedPairs() {
        return warnings("join(...) instead of open").stream()
                .map(line -> line.substring(0, line.indexOf(" has opened")))
                .toList();
    }

    private List<String> warnings(String text) {
        return log.warnings().stream().filter(line -> line.contains(text)).toList();
    }

    private static void assertCallsName(RaftGroup group, String cause) {
        for (CompletableFuture<?> call :
                List.of(
                        group.propose(ONE),
                        group.read(ONE),
                        group.openSession(),
                        group.copies(1),
                        group.transferLeadership(null))) {
            assertThatThrownBy(() -> get(call))
                    .hasCauseInstanceOf(NotDone.class)
                    .hasMessageContaining(cause);
        }
        for (CompletableFuture<?> call : List.of(group.awaitLeader(), group.awaitReady())) {
            assertThatThrownBy(() -> call.get(1, TimeUnit.MILLISECONDS))
                    .isInstanceOf(TimeoutException.class)
                    .hasMessageContaining(cause);
        }
    }
}
