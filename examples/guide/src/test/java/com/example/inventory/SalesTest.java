package com.example.inventory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import com.example.inventory.Sales.EnableV2;
import com.example.inventory.Sales.Sale;
import dev.lockstep.raft.jackson.JsonCodecs;
import dev.lockstep.raft.rocksdb.ReadView;
import dev.lockstep.raft.rocksdb.RocksStateMachine;
import dev.lockstep.raft.rocksdb.Table;
import dev.lockstep.raft.rocksdb.Transaction;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.upgrade.UpgradeCheck;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SalesTest {
    @TempDir Path root;
    private int stores;

    private static final class Previous extends RocksStateMachine<Sale, String, Long> {
        enum Version {
            V1
        }

        @SuppressWarnings("unused") // the check of tables finds it
        static final Table<String, Version> VERSION =
                Table.of("version", Table.STRING, JsonCodecs.of(Version.class));

        static final Table<String, Long> TOTALS = Table.of("totals", Table.STRING, Table.LONG);

        Previous(Path directory) {
            super(JsonCodecs.of(Sale.class, String.class, Long.class), directory);
        }

        @Override
        protected Long apply(Sale sale, Transaction tx) {
            long cents = read(sale.shop(), tx) + sale.cents();
            tx.put(TOTALS, sale.shop(), cents);
            return cents;
        }

        @Override
        protected Long read(String shop, ReadView view) {
            return view.getOrDefault(TOTALS, shop, 0L);
        }
    }

    private Path newStore() {
        return root.resolve("store" + stores++);
    }

    @Test
    @Tag("slow")
    void rollsForwardAndBackBeforeItIsEnabled() {
        UpgradeCheck.of(() -> new Sales(newStore()), Sales.CODECS)
                .commands(new Sale("a", 100), new EnableV2())
                .queries("a")
                .rollFrom(() -> new Previous(newStore()));
    }

    @Test
    void enablingConvertsRowsAddsTheFeeAndEndsRollback() throws IOException {
        try (Sales machine = new Sales(root);
                RaftCluster cluster = RaftCluster.simulated(1, 1)) {
            var group = cluster.open("sales", () -> machine).onLeader();
            var sales = group.typed(Sales.CODECS);
            assertThat(sales.propose(new Sale("a", 100)).join()).isEqualTo(100);
            assertThat(sales.propose(new EnableV2()).join()).isEqualTo(1);
            assertThat(sales.propose(new EnableV2()).join()).isZero();
            assertThat(sales.propose(new Sale("a", 100)).join()).isEqualTo(205);
            assertThat(sales.read("a").join()).isEqualTo(205);
            group.snapshot().join();
        }
        try (Previous previous = new Previous(root)) {
            previous.open();
            assertThatIOException()
                    .isThrownBy(previous::checkData)
                    .withMessageContaining("totals2");
        }
    }
}
