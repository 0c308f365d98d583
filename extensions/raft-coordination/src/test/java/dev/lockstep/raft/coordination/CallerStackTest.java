package dev.lockstep.raft.coordination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.model.SessionExpired;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The exception of a blocking call shows the caller, and keeps its type. */
class CallerStackTest {
    private static void assertShowsThisClass(Throwable thrown) {
        assertThat(thrown.getStackTrace())
                .anyMatch(frame -> frame.getClassName().equals(CallerStackTest.class.getName()));
    }

    @Test
    @Tag("slow")
    void blockingMethodsAndJoinShowTheirCaller() {
        try (RaftCluster cluster = RaftCluster.real(1);
                Coordination member = Coordination.open(cluster.host("n1"))) {
            Lease lease = member.lease(Duration.ofMinutes(1));
            lease.close();
            RaftGroup group = cluster.host("n1").group(Coordination.DEFAULT_GROUP);
            member.map("m").put("k", "v");

            Throwable refused = catchThrowable(() -> member.map("m").put("k", "v", lease));
            Throwable joined =
                    catchThrowable(
                            () -> group.read(Payload.of(-1)).thenApply(Payload::size).join());

            assertThat(refused).isExactlyInstanceOf(NotDone.class);
            assertShowsThisClass(refused);
            assertThat(joined).isExactlyInstanceOf(CompletionException.class);
            assertThat(joined.getCause()).isInstanceOf(NotDone.class);
            assertShowsThisClass(joined);
        }
    }

    @Test
    void copyKeepsTheClassAndItsPropertiesAndLeavesTheOriginal() {
        Overloaded shared = new Overloaded("full", Duration.ofSeconds(2));
        for (RaftException original : List.of(shared, new SessionExpired("ended"))) {
            int frames = original.getStackTrace().length;

            RaftException copy = original.withCurrentStack();

            assertThat(copy).hasSameClassAs(original).hasMessage(original.getMessage());
            assertThat(copy.getStackTrace()[0].getClassName()).isEqualTo(getClass().getName());
            assertThat(original.getStackTrace()).hasSize(frames);
        }
        assertThat(((Overloaded) shared.withCurrentStack()).retryAfter()).hasSeconds(2);
    }
}
