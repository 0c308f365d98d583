package dev.lockstep.raft.runtime.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.spi.ILoggingEvent;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.runtime.LoggedLines;
import dev.lockstep.raft.runtime.logging.HostLog;
import dev.lockstep.raft.runtime.logging.LogRateLimiter;
import dev.lockstep.raft.spi.RaftListener;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.MDC;

@Isolated
class StatusPublisherTest {
    private static final GroupId GROUP = GroupId.of("g");
    private static final NodeId NODE = NodeId.of("n1");

    private final LoggedLines lines = new LoggedLines(StatusPublisher.class);
    private long nowNanos;
    private final HostLog host = new HostLog(NODE, () -> nowNanos);
    private final GroupView view = new GroupView();
    private final StatusPublisher announcer =
            new StatusPublisher(
                    GROUP,
                    new ReplicaId(NODE, new UUID(1, 1)),
                    view,
                    new RaftListener() {},
                    new GroupLogger(host, GROUP, view));

    @AfterEach
    void stop() {
        lines.close();
    }

    @Test
    void mdcHoldsNodeGroupAndTermOnlyWhileLogging() {
        announcer.roleChanged(Role.FOLLOWER, 7, null);
        announcer.warned(new Fault(Fault.Code.AMNESIA, "wiped"));
        announcer.runsOnWitness(true);
        announcer.halted(new Fault(Fault.Code.BUG, "bad"), 8);

        assertThat(lines.all())
                .extracting(ILoggingEvent::getMDCPropertyMap)
                .containsExactly(context("7"), context("7"), context("8"));
        assertThat(MDC.get("raft.node")).isNull();
        assertThat(MDC.get("raft.group")).isNull();
        assertThat(MDC.get("raft.term")).isNull();
    }

    @Test
    void onlyACommittedMembershipIsLogged() {
        ReplicaId self = new ReplicaId(NODE, new UUID(1, 1));
        ReplicaId learner = new ReplicaId(NodeId.of("n2"), new UUID(2, 2));
        Membership members = new Membership(List.of(self), List.of(), List.of(learner), List.of());
        announcer.configurationChanged(new Configuration(3, members, false));
        announcer.configurationChanged(new Configuration(3, members, true));

        assertThat(lines.all())
                .extracting(ILoggingEvent::getFormattedMessage)
                .containsExactly(
                        "g on n1: committed membership at index 3: voters [%s], learners [%s]"
                                .formatted(self, learner));
    }

    @Test
    void dependingOnTheWitnessWarnsOnceTheStoppedHostIsOverdue() {
        ReplicaId stopped = new ReplicaId(NodeId.of("n2"), new UUID(2, 2));
        view.configurationChanged(
                new Configuration(0, Membership.ofVoters(List.of(stopped)), true));
        host.stopping(stopped.node(), true);

        announcer.runsOnWitness(true);
        nowNanos += 299_000_000_000L;
        announcer.runsOnWitness(true);
        assertThat(lines.warnings()).isEmpty();

        nowNanos += 1_000_000_000L;
        announcer.runsOnWitness(true);
        announcer.runsOnWitness(true);
        assertThat(lines.warnings()).singleElement().asString().contains("not returned");
    }

    private static Map<String, String> context(String term) {
        return Map.of("raft.node", "n1", "raft.group", "g", "raft.term", term);
    }

    /** Thousands of groups may lose their leader at once. Errors must still be logged. */
    @Test
    void logMessagesAreRateLimited() {
        for (int i = 0; i < 10 * LogRateLimiter.MAX_PER_SECOND; i++) {
            announcer.warned(new Fault(Fault.Code.AMNESIA, "wiped"));
        }
        assertThat(lines.all()).hasSize(LogRateLimiter.MAX_PER_SECOND);
        announcer.halted(new Fault(Fault.Code.BUG, "bad"), 8);
        assertThat(lines.all()).hasSize(LogRateLimiter.MAX_PER_SECOND + 1);
        nowNanos += 1_000_000_000;
        announcer.warned(new Fault(Fault.Code.AMNESIA, "wiped"));
        assertThat(lines.all()).hasSize(LogRateLimiter.MAX_PER_SECOND + 2);
    }
}
