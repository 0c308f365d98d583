package dev.lockstep.raft.shards;

import dev.lockstep.raft.model.NodeId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The immutable state of a directory whose set has been created.
 *
 * @param founding the first layout, whose hosts found the shards
 * @param reports by shard; null until the shard's first leader has reported
 */
record DirectoryState(Layout founding, Layout layout, List<@Nullable Report> reports) {
    static DirectoryState created(Layout first) {
        return new DirectoryState(
                first, first, Arrays.asList(new @Nullable Report[first.shards().size()]));
    }

    int count() {
        return reports.size();
    }

    @Nullable Report report(int shard) {
        return reports.get(shard);
    }

    List<NodeId> wanted(int shard) {
        return layout.shards().get(shard).voters();
    }

    List<NodeId> founders(int shard) {
        return founding.shards().get(shard).voters();
    }

    /** Returns the voters that the shard has, or that will found it. */
    List<NodeId> voters(int shard) {
        Report report = report(shard);
        return report == null ? founders(shard) : report.voters();
    }

    DirectoryState with(Layout next) {
        return new DirectoryState(founding, next, reports);
    }

    DirectoryState with(List<Report> received) {
        List<@Nullable Report> next = new ArrayList<>(reports);
        for (Report report : received) {
            if (report.shard() < count() && report.supersedes(next.get(report.shard()))) {
                next.set(report.shard(), report);
            }
        }
        return new DirectoryState(founding, layout, next);
    }
}
