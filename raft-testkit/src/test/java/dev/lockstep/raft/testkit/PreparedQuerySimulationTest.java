package dev.lockstep.raft.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.PreparedQuery;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The simulation checks linearizability with {@code ResultIndexChecker}. */
@Tag("slow")
@Tag("simulation")
class PreparedQuerySimulationTest {
    private int runs;

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4})
    void preparedQueriesAreLinearizableUnderFaults(long seed) {
        simulation(true).run(seed);

        assertThat(runs).isPositive();
    }

    @Test
    void queryThatReadsTheLiveStateIsReported() {
        assertThatThrownBy(() -> simulation(false).in(FaultPlan.none(3)).run(1))
                .isInstanceOf(SimulationFailure.class)
                .hasMessageContaining("prepareQuery() must capture");
    }

    private SimulationOf simulation(boolean captures) {
        return RaftSimulation.of(() -> new Sum(captures))
                .commands(random -> Payload.of(random.nextInt(1, 100)))
                .questions(random -> Payload.of(random.nextInt(0, 4)));
    }

    private final class Sum implements StateMachine {
        private final boolean captures;
        private long sum;

        Sum(boolean captures) {
            this.captures = captures;
        }

        @Override
        public Payload apply(Command command) {
            sum += command.payload().asLong();
            return Payload.of(sum);
        }

        @Override
        public Payload query(Payload query) {
            return Payload.of(sum);
        }

        @Override
        public PreparedQuery<Payload> prepareQuery(Payload query) {
            if (query.asLong() == 0) {
                return null;
            }
            long captured = sum;
            return () -> {
                runs++;
                return Payload.of(captures ? captured : sum);
            };
        }

        @Override
        public SnapshotSource snapshot() {
            long captured = sum;
            return out -> out.writeLong(captured);
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            sum = in.readLong();
        }
    }
}
