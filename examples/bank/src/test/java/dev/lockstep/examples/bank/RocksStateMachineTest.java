package dev.lockstep.examples.bank;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.Note;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.Statistics;
import org.rocksdb.TickerType;

class RocksStateMachineTest {
    private static final class Store extends RocksStateMachine<Request, Query, Result> {
        Store(Path directory, Options options) throws IOException {
            super(Ledger.CODECS, directory, options);
        }

        @Override
        protected Result apply(Request request, Command entry, EventSink events) {
            throw new UnsupportedOperationException();
        }

        @Override
        protected Result read(Query query) {
            throw new UnsupportedOperationException();
        }
    }

    @Test
    void syncMakesTheWriteAheadLogDurable(@TempDir Path directory) throws IOException {
        RocksDB.loadLibrary();
        try (Statistics statistics = new Statistics();
                Store store = new Store(directory, new Options().setStatistics(statistics))) {
            store.commit(List.of(new Note(0, Payload.of("position"))));
            long before = statistics.getTickerCount(TickerType.WAL_FILE_SYNCED);

            store.sync();

            assertThat(statistics.getTickerCount(TickerType.WAL_FILE_SYNCED)).isGreaterThan(before);
        }
    }
}
