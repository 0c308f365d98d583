package com.example.inventory;

import static org.assertj.core.api.Assertions.assertThat;

import com.example.crash.Kills;
import com.example.crash.Writer;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PageViewsTest {
    /** Views a new page with each command. */
    public static final class ViewWriter extends Writer {
        @Override
        protected StateMachine machine(Path directory) {
            return new PageViews(directory.resolve("views"));
        }

        @Override
        protected Payload command(long number) {
            return PageViews.CODECS.commands().encode("/" + number + "/");
        }

        @Override
        protected long applied(RaftGroup group) {
            var views = group.typed(PageViews.CODECS);
            long total = views.read("/").join();
            for (long page = 1; page <= total; page++) {
                long count = views.read("/" + page + "/").join();
                if (count != 1) {
                    throw new AssertionError("page " + page + " has " + count + " views");
                }
            }
            return total;
        }
    }

    @Test
    @Tag("slow")
    void killedProcessKeepsEachAcknowledgedCommandOnce(@TempDir Path root) throws IOException {
        Kills.assertSurvived(ViewWriter.class, root);
    }

    @Test
    void countsViewsByPrefix(@TempDir Path directory) {
        try (PageViews machine = new PageViews(directory);
                RaftCluster cluster = RaftCluster.simulated(1, 1)) {
            var views = cluster.open("views", () -> machine).onLeader().typed(PageViews.CODECS);
            List.of("/docs/a", "/docs/a", "/docs/b", "/home")
                    .forEach(page -> views.propose(page).join());
            assertThat(views.read("/docs/").join()).isEqualTo(3);
        }
    }
}
