package dev.lockstep.raft.coordination.client.lease;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.coordination.client.Connection;
import dev.lockstep.raft.coordination.state.lease.LeaseTable;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.RaftMetrics;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class LeaseRenewerTest {
    @Test
    void leaseIsRenewedAndItsLossReportedWhileTheMainLoopIsBusy() throws Exception {
        try (RaftCluster cluster = RaftCluster.real(1);
                Coordination member = Coordination.open(cluster.host(cluster.nodes().get(0)))) {
            Connection connection = new Connection(member.group(), Clock.SYSTEM, null);
            CompletableFuture<Void> idle = new CompletableFuture<>();
            try {
                var reporter =
                        new LeaseReporter(
                                connection,
                                "",
                                new CoordinationMetrics(connection, RaftMetrics.NONE));
                KeptLease lease =
                        new LeaseKeeper(connection, reporter).grant(Duration.ofSeconds(5)).get();
                connection.loop().execute(idle::join);
                long deadlineNanos = lease.deadlineNanos();

                cluster.waitUntil("a renewal", () -> lease.deadlineNanos() != deadlineNanos);
                member.group().propose(LeaseTable.revoke(List.of(lease.id()))).get();
                lease.lost().get(30, TimeUnit.SECONDS);
                assertThat(lease.isValid()).isFalse();
            } finally {
                idle.complete(null);
                connection.stopLoops();
            }
        }
    }
}
