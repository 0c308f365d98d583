package dev.lockstep.raft.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SessionCommand;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.RaftSession;
import dev.lockstep.raft.node.TypedStateMachine;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.SnapshotSource;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RefusedCommandTest {
    private static final Codec<Long> LONGS = Codec.of(Payload::of, Payload::asLong);

    /** Refuses a number once it has been applied, as a clock refuses a date that has passed. */
    private static final class Seats extends TypedStateMachine<Long, Long, Long> {
        private final Set<Long> sold = ConcurrentHashMap.newKeySet();

        Seats() {
            super(new Codecs<>(LONGS, LONGS, LONGS));
        }

        @Override
        protected void validateProposed(Long seat) {
            if (sold.contains(seat)) {
                throw new IllegalArgumentException("seat " + seat + " is gone");
            }
        }

        @Override
        protected Long apply(Long seat, Command entry, EventSink events) {
            sold.add(seat);
            return seat;
        }

        @Override
        protected Long read(Long query) {
            return query;
        }

        @Override
        public SnapshotSource snapshot() {
            return out -> {};
        }

        @Override
        public void restore(DataInputStream in) {}
    }

    @Test
    void refusalCarriesTheMessageAndAffectsNeitherRetriesNorLaterCommands(@TempDir Path directory)
            throws IOException {
        try (TestCluster cluster = new TestCluster(directory)) {
            cluster.reserve("n1");
            cluster.host("n1").open("g", new Seats()).awaitReady().join();
            GroupClient remote = cluster.remote(TestCluster.seeded(cluster.serve("n1")));
            SessionCommand first =
                    new SessionCommand(remote.openSession().join().id(), 1, 1, Payload.of(7));
            assertThat(remote.proposeOnce(first).join().asLong()).isEqualTo(7);
            assertThat(remote.proposeOnce(first).join().asLong()).isEqualTo(7);

            RaftSession session = remote.openSession().join();
            var refused = List.of(remote.propose(Payload.of(7)), session.propose(Payload.of(7)));
            assertThat(session.propose(Payload.of(8)).join().asLong()).isEqualTo(8);
            for (var call : refused) {
                assertThatThrownBy(call::join)
                        .cause()
                        .isInstanceOf(NotDone.class)
                        .hasMessageContaining("seat 7 is gone");
            }
        }
    }
}
