package dev.lockstep.raft.testkit.runtime.apply;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.cluster.ReplicatedGroup;
import java.io.DataInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * A running replica prepares its restart with hashes and snapshots, in a small share of its time.
 */
class RestartCostTest {
    private final RaftCluster cluster = RaftCluster.simulated(1, 1).allowResultChange();
    private Consumer<Duration> work;
    private ReplicatedGroup<Sum> group;
    private long step = 1;
    private long commandMillis;
    private long hashMillis;
    private long snapshotMillis;
    private int commands;
    private int hashes;
    private int snapshots;

    private final class Sum implements StateMachine {
        private final long ownStep = step;
        private long sum;

        @Override
        public Payload apply(Command command) {
            commands++;
            spend(commandMillis);
            sum += ownStep;
            return Payload.of(sum);
        }

        @Override
        public Payload query(Payload query) {
            return Payload.of(sum);
        }

        @Override
        public OptionalLong stateHash() {
            hashes++;
            spend(hashMillis);
            return OptionalLong.of(sum);
        }

        @Override
        public SnapshotSource snapshot() {
            snapshots++;
            long copy = sum;
            return out -> {
                spend(snapshotMillis);
                out.writeLong(copy);
            };
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            sum = in.readLong();
        }
    }

    private void spend(long millis) {
        if (millis > 0) {
            work.accept(Duration.ofMillis(millis));
        }
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private void write(int count, Duration pause) {
        work = cluster.sleeper();
        group = cluster.open("g", Sum::new);
        for (int i = 0; i < count; i++) {
            group.on("n1").propose(Payload.EMPTY).join();
            cluster.pass(pause);
        }
    }

    private void killAndRestart() {
        cluster.kill("n1");
        commands = 0;
        cluster.start("n1");
    }

    @Test
    void plainHashRunsByTimeAndCatchesAChangedReplayAfterAKill() {
        write(1, Duration.ofSeconds(5));
        step = 2;
        killAndRestart();

        assertThatThrownBy(group.on("n1").read(Payload.EMPTY)::join)
                .hasMessageContaining("differs");
    }

    @Test
    void slowPlainHashRunsRarely() {
        hashMillis = 200;
        write(600, Duration.ofSeconds(1));

        assertThat(hashes).as("in ten minutes").isBetween(4, 12);
    }

    @Test
    void replaySkipsTheHashesByTime() {
        write(100, Duration.ofSeconds(2));
        hashes = 0;
        killAndRestart();
        group.on("n1").awaitReady().join();

        assertThat(commands).isEqualTo(100);
        assertThat(hashes).isLessThan(8);
    }

    @Test
    void slowCommandsCauseSnapshots() {
        commandMillis = 100;
        write(350, Duration.ZERO);
        killAndRestart();

        assertThat(group.on("n1").read(Payload.EMPTY).join().asLong()).isEqualTo(350);
        assertThat(snapshots).isEqualTo(3);
        assertThat(commands).isLessThan(100);
    }

    @Test
    void slowSnapshotIsNotRepeatedForAReplayOfSimilarLength() {
        commandMillis = 100;
        snapshotMillis = 5_000;
        write(500, Duration.ZERO);

        assertThat(snapshots).isOne();
    }

    @Test
    void fixedIntervalIsKept() {
        cluster.options(RaftOptions.defaults().with().snapshotBytes(1 << 30).build());
        commandMillis = 100;
        write(350, Duration.ZERO);

        assertThat(snapshots).isZero();
    }
}
