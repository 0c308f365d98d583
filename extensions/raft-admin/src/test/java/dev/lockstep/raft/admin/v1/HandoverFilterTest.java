package dev.lockstep.raft.admin.v1;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.Gson;
import dev.lockstep.raft.admin.api.ClusterInfo;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;

class HandoverFilterTest {
    private static final ClusterInfo HEALTHY = status(0, "{'node':'n1','info':{'ready':true}}");
    private static final ClusterInfo LEADERLESS = status(1, "{'node':'n1','info':{'ready':true}}");

    @Test
    void onlyALastingLossOfALeaderIsReported() {
        assertThat(survey(LEADERLESS, HEALTHY)).isSameAs(HEALTHY);
        assertThat(survey(LEADERLESS, LEADERLESS)).isSameAs(LEADERLESS);
    }

    @Test
    void healthyClusterAndOneWithASilentNodeAreSurveyedOnce() {
        assertThat(survey(HEALTHY)).isSameAs(HEALTHY);
        ClusterInfo silent = status(1, "{'node':'n1'}");
        assertThat(survey(silent)).isSameAs(silent);
    }

    @Test
    void secondSurveyRunsOnTheGivenExecutor() throws InterruptedException {
        Iterator<ClusterInfo> next = List.of(LEADERLESS, HEALTHY).iterator();
        BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();
        CompletableFuture<ClusterInfo> status =
                HandoverFilter.survey(
                        () -> CompletableFuture.completedFuture(next.next()),
                        Duration.ZERO,
                        tasks::add);

        Runnable second = tasks.take();
        assertThat(status).isNotDone();
        second.run();
        assertThat(status).isCompletedWithValue(HEALTHY);
    }

    private static ClusterInfo survey(ClusterInfo... results) {
        Iterator<ClusterInfo> next = List.of(results).iterator();
        return HandoverFilter.survey(
                        () -> CompletableFuture.completedFuture(next.next()),
                        Duration.ZERO,
                        Runnable::run)
                .join();
    }

    private static ClusterInfo status(int unavailable, String node) {
        return new Gson()
                .fromJson(
                        "{'unavailableGroups':" + unavailable + ",'nodes':[" + node + "]}",
                        ClusterInfo.class);
    }
}
