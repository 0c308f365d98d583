package dev.lockstep.raft.coordination.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.coordination.map.Compare;
import dev.lockstep.raft.coordination.map.Transaction;
import dev.lockstep.raft.coordination.map.Write;
import dev.lockstep.raft.coordination.state.data.BucketFormat;
import dev.lockstep.raft.coordination.state.data.BucketTable;
import dev.lockstep.raft.coordination.state.data.CounterTable;
import dev.lockstep.raft.coordination.state.data.LatchTable;
import dev.lockstep.raft.coordination.state.data.MapFormat;
import dev.lockstep.raft.coordination.state.data.RateLimit;
import dev.lockstep.raft.coordination.state.lease.LeaseTable;
import dev.lockstep.raft.coordination.state.lease.PermitRequest;
import dev.lockstep.raft.coordination.state.lease.PermitTable;
import dev.lockstep.raft.coordination.state.structure.Wire;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.testkit.RaftSimulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests snapshots with random commands that fill and empty every table. */
class SnapshotTest {
    private static final int COMMANDS = 120;

    private static String name(RandomGenerator random) {
        return "n" + random.nextInt(3);
    }

    /** Guesses an ID from the first tokens of the first terms. */
    private static long lease(RandomGenerator random) {
        return ((random.nextInt(4) == 0 ? random.nextLong(2, 6) : 1) << 20) + random.nextInt(6);
    }

    private static Payload command(RandomGenerator random) {
        String name = name(random);
        return switch (random.nextInt(18)) {
            case 0, 1 -> LeaseTable.grant(Duration.ofSeconds(1));
            case 2 -> LeaseTable.renew(List.of(lease(random), lease(random)));
            case 3 -> LeaseTable.revoke(List.of(lease(random)));
            case 4, 5, 6 ->
                    PermitTable.acquire(
                            lease(random),
                            random.nextInt(1, 6),
                            new PermitRequest("e" + name, 2, random.nextInt(1, 3), name(random)),
                            random.nextInt(1, 3),
                            random.nextBoolean());
            case 7 -> PermitTable.release(lease(random), random.nextInt(1, 6), 1);
            case 8, 9 ->
                    MapFormat.commit(
                            name,
                            Transaction.of(Write.put(name(random), "v").withLease(lease(random))));
            case 10, 11 ->
                    MapFormat.commit(
                            name,
                            Transaction.when(Compare.exists(name(random)))
                                    .then(Write.delete("n0"), Write.delete("n1"))
                                    .otherwise(Write.put(name(random), "w")));
            case 12 -> CounterTable.set(name, random.nextInt(2));
            case 13 -> LatchTable.trySet(name, 2);
            case 14 -> LatchTable.countDown(name);
            case 15 -> BucketFormat.reserve(new RateLimit(name, 3, 1, 200), 3, 2000);
            case 16 -> BucketFormat.cancel(new RateLimit(name, 3, 1, 200), random.nextInt(60));
            default -> BucketTable.request(new RateLimit(name, 3, 1, 200), random.nextInt(1, 4));
        };
    }

    private static Payload query(RandomGenerator random) {
        return switch (random.nextInt(4)) {
            case 0 -> PermitTable.status("e" + name(random));
            case 1 -> PermitTable.grants(lease(random));
            case 2 -> MapFormat.pageQuery(name(random), "", "", 10);
            default -> CounterTable.get(name(random));
        };
    }

    @Test
    @Tag("slow")
    void passesTheChecksOfTheTestkit() {
        RaftSimulation.of(CoordinationMachine::new)
                .commands(SnapshotTest::command)
                .questions(SnapshotTest::query)
                .compareSnapshots()
                .run(1);
    }

    /** The used instance has another log, so that it holds names that the snapshot lacks. */
    @Test
    void restoreLeavesNothingOfThePreviousState() {
        for (long seed = 0; seed < 40; seed++) {
            List<Command> log = log(seed);
            int middle = (int) seed * 2;
            CoordinationMachine original = new CoordinationMachine();
            apply(original, log.subList(0, middle));
            SnapshotSource captured = original.snapshot();
            Payload expected = snapshot(original);
            List<String> outputs = apply(original, log.subList(middle, COMMANDS));
            CoordinationMachine used = new CoordinationMachine();
            apply(used, log(~seed).subList(0, 40));

            Wire.decode(
                    Wire.encode(captured::writeTo),
                    in -> {
                        used.restore(in);
                        return used;
                    });

            assertThat(snapshot(used)).as("seed %d", seed).isEqualTo(expected);
            assertThat(apply(used, log.subList(middle, COMMANDS)))
                    .as("seed %d", seed)
                    .isEqualTo(outputs);
            assertThat(snapshot(used)).as("seed %d", seed).isEqualTo(snapshot(original));
        }
    }

    private static List<Command> log(long seed) {
        Random random = new Random(seed);
        List<Command> log = new ArrayList<>();
        for (int index = 1; index <= COMMANDS; index++) {
            log.add(new Command(new LogPosition(1, index), 10L * index, command(random)));
        }
        return log;
    }

    /** Returns the responses and events. */
    private static List<String> apply(CoordinationMachine machine, List<Command> commands) {
        List<String> outputs = new ArrayList<>();
        for (Command command : commands) {
            Payload response =
                    machine.apply(command, (topic, data) -> outputs.add(topic + " " + hex(data)));
            outputs.add(hex(response));
        }
        return outputs;
    }

    private static String hex(Payload payload) {
        return HexFormat.of().formatHex(payload.toByteArray());
    }

    private static Payload snapshot(CoordinationMachine machine) {
        return Wire.encode(machine.snapshot()::writeTo);
    }
}
