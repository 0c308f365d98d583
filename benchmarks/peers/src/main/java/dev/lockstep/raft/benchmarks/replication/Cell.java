package dev.lockstep.raft.benchmarks.replication;

import dev.lockstep.raft.benchmarks.replication.adapter.Api;
import dev.lockstep.raft.benchmarks.replication.adapter.Feature;
import dev.lockstep.raft.benchmarks.replication.adapter.Product;
import dev.lockstep.raft.benchmarks.replication.adapter.StoreMode;
import dev.lockstep.raft.benchmarks.replication.load.Load;
import dev.lockstep.raft.benchmarks.replication.load.Route;
import dev.lockstep.raft.benchmarks.replication.report.Scenario;
import java.nio.file.Files;
import org.jspecify.annotations.Nullable;

/** One load in one suite. */
record Cell(Suite suite, Load load, int groups, @Nullable StoreMode store) {
    /** Above this, a log and several threads per group exceed a node's memory. */
    private static final int MAX_PEER_GROUPS = 256;

    Cell(Suite suite, Load load) {
        this(suite, load, 1, null);
    }

    /**
     * Returns the writes of one compaction cycle, or 0 if the cell is measured by time. RocksDB
     * compacts after four write buffers of 64 MiB, in which a row takes about 40 further bytes.
     */
    long cycleWrites() {
        return store == null || store.isSlow() || load.isRead()
                ? 0
                : (4L * 64 << 20) / (load.bytes() + 40);
    }

    Topology topology() {
        return suite.topology(groups, store);
    }

    /** Returns the reason why a system cannot run this cell, or null if it can. */
    @Nullable String obstacle(Product product, Launcher launcher) {
        if (topology().api() != Api.BYTES && !product.isLockstep()) {
            return "the adapter has only raw commands in a node's process";
        }
        if (store != null && !product.hasRocksDbStore()) {
            return "the adapter has no RocksDB state machine";
        }
        if (store != null && store.isSlow() && !Files.exists(launcher.slowReads())) {
            return "the slow disk needs Linux and a C compiler";
        }
        if (store == StoreMode.WHOLE && product.isRelease()) {
            return "the adapter sets whole filters only in the working tree";
        }
        if (store != null && product.isRelease()) {
            String needed =
                    switch (store) {
                        case UPDATE, LARGE, WHOLE, SLOW, ALONE, PUT -> "RocksStateMachine";
                        case UNHASHED -> "RocksSettings";
                    };
            if (launcher.lacksClass(product, "dev.lockstep.raft.rocksdb." + needed)) {
                return "this commit has no " + needed;
            }
        }
        String reason = product.unsupported().get(suite.requires());
        if (reason == null && topology().tls()) {
            reason = product.unsupported().get(Feature.TLS);
        }
        return reason == null && groups > MAX_PEER_GROUPS && !product.isLockstep()
                ? "the adapter is tuned for at most " + MAX_PEER_GROUPS + " groups"
                : reason;
    }

    Scenario scenario() {
        if (store != null) {
            String reads = store == StoreMode.UPDATE ? "read" : store + "-read";
            String writes = store + (load.route() == Route.SKEWED ? "-skewed" : "");
            return new Scenario(suite + "-" + (load.isRead() ? reads : writes), load.label());
        }
        return new Scenario(
                suite.requires() == Feature.GROUPS ? groups + "-" + suite : suite.toString(),
                load.label());
    }
}
