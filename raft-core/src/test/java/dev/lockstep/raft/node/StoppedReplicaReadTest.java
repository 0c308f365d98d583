package dev.lockstep.raft.node;

import static dev.lockstep.raft.node.ThreeHosts.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.ReadLevel;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Reads on a replica whose disk has failed while its state machine still runs. */
@Timeout(120)
class StoppedReplicaReadTest {
    private final ThreeHosts cluster = new ThreeHosts(RaftOptions.defaults());
    private final Hang hang = new Hang();

    @AfterEach
    void stopAll() throws IOException {
        hang.end();
        cluster.close();
    }

    private RaftGroup openHanging() throws Exception {
        cluster.options(
                RaftOptions.defaults().with().proposalTimeout(Duration.ofMinutes(10)).build());
        SumMachine hanging =
                new SumMachine() {
                    @Override
                    public Payload apply(Command command) {
                        hang.here();
                        return super.apply(command);
                    }
                };
        RaftGroup group = cluster.startAlone("n1").open("sum", hanging);
        CompletableFuture<Payload> unusedSum = group.propose(Payload.of(1));
        hang.awaitBegun();
        return group;
    }

    private void failDisk(RaftGroup group) {
        cluster.disk("n1").failNextSync = new IOException("no more");
        CompletableFuture<Payload> unusedSum = group.propose(Payload.of(1));
        await().until(() -> group.status().role() == Role.HALTED);
    }

    @Test
    void haltedReplicaServesLocalReadsWhileItRefusesOtherRequests() throws Exception {
        RaftGroup group = openHanging();
        CompletableFuture<Payload> before = group.read(Payload.EMPTY, ReadLevel.LOCAL);
        failDisk(group);
        CompletableFuture<Payload> after = group.read(Payload.EMPTY, ReadLevel.LOCAL);
        assertThatThrownBy(() -> get(group.propose(Payload.of(1))))
                .hasCauseInstanceOf(NotDone.class);
        assertThatThrownBy(() -> get(group.read(Payload.EMPTY))).hasCauseInstanceOf(NotDone.class);
        hang.end();
        assertThat(get(after).asLong()).isEqualTo(1);
        assertThat(get(before).asLong()).isEqualTo(1);
    }

    @Test
    @Tag("slow")
    void localReadEndsAtItsDeadlineIfTheStateMachineHangs() throws Exception {
        RaftGroup group = openHanging();
        failDisk(group);
        cluster.shortenProposalTimeout("n1");
        assertThatThrownBy(() -> get(group.read(Payload.EMPTY, ReadLevel.LOCAL)))
                .hasCauseInstanceOf(NotDone.class)
                .hasMessageContaining("before its deadline");
    }
}
