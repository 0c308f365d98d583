package com.example.inventory;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.testkit.cluster.RaftCluster;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PageViewsTest {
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
