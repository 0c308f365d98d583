package dev.lockstep.raft.shards;

import static dev.lockstep.raft.shards.SimulatedHosts.nodes;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.node.RaftGroup;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Injects faults into moves. {@link Invariants} and {@link Scenario#finish} have the checks.
 *
 * <p>A run fails if a shard is founded twice, loses an intact voter that it needs, has a voter's
 * copy deleted, loses an acknowledged write or does not reach its placement.
 */
class FaultSimulationTest {
    @TempDir Path backups;

    enum Injection {
        CRASH_LEADER,
        CRASH_RECEIVER,
        CRASH_ALL,
        ISOLATE_LEADER,
        ISOLATE_SOURCE,
        WIPE_RECEIVER,
        WIPE_STAYING,
        REVERSE,
        REVERSE_WITHOUT_RECEIVER,
        RESTORE_SAME,
        RESTORE_ELSEWHERE
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void faultInTheMiddleOfAMove(Injection fault) throws IOException {
        assertThat(atStep(fault, 4)).isTrue();
    }

    @Tag("slow")
    @ParameterizedTest
    @EnumSource
    void faultAtEveryStepOfAMove(Injection fault) throws IOException {
        int step = 0;
        while (atStep(fault, step)) {
            step++;
        }
        assertThat(step).as("the start and the nine steps of this move").isGreaterThanOrEqualTo(10);
    }

    /**
     * Replaces n1 with n4 in one shard and the directory. Returns false if there is no such step.
     */
    private boolean atStep(Injection fault, int step) throws IOException {
        Scenario run = new Scenario(step, 1, 4, backups);
        run.hosts.pass(300);
        ShardPlan unused = run.hosts.join(run.hosts.shards("n2").setHosts(nodes(2, 4)));
        if (!run.runSteps(step)) {
            return false;
        }
        try {
            List<String> last = inject(fault, run);
            run.hosts.pass(run.random.nextInt(3000));
            run.finish(last);
            return true;
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError(fault + " at step " + step + ": " + e.getMessage(), e);
        }
    }

    private static List<String> inject(Injection fault, Scenario run) throws IOException {
        SimulatedHosts hosts = run.hosts;
        RaftGroup leading = hosts.leader(0);
        String leader = leading == null ? "n1" : leading.status().node().value();
        switch (fault) {
            case CRASH_LEADER -> hosts.crash(leader);
            case CRASH_RECEIVER -> hosts.crash("n4");
            case CRASH_ALL -> hosts.all().forEach(hosts::crash);
            case ISOLATE_LEADER -> hosts.isolate(List.of(leader));
            case ISOLATE_SOURCE -> hosts.isolate(List.of("n1"));
            case WIPE_RECEIVER -> assertThat(run.loseDisk("n4")).isTrue();
            case WIPE_STAYING -> assertThat(run.loseDisk("n3")).isTrue();
            case RESTORE_SAME -> run.restore(List.of());
            case RESTORE_ELSEWHERE ->
                    run.restore(run.random.pick(List.of(nodes(4, 4), nodes(1, 4))));
            case REVERSE, REVERSE_WITHOUT_RECEIVER -> {
                if (fault == Injection.REVERSE_WITHOUT_RECEIVER) {
                    hosts.crash("n4");
                }
                run.request(nodes(1, 3));
                return nodes(1, 3);
            }
        }
        return nodes(2, 4);
    }

    @ParameterizedTest
    @ValueSource(longs = {2, 3})
    @Tag("slow")
    void randomFaults(long seed) throws IOException {
        run(seed);
    }

    /** Run more with {@code -Dseeds=N}, from {@code -Dlockstep.seed=FIRST}. */
    @Tag("long")
    @Test
    void moreRandomFaults() throws IOException {
        long first = Long.getLong("lockstep.seed", 4);
        for (long seed = first; seed < first + Long.getLong("seeds", 8); seed++) {
            run(seed);
        }
    }

    @Tag("slow")
    @Test
    void seedRepeatsItsRun() throws IOException {
        assertThat(run(1)).isEqualTo(run(1));
    }

    private long run(long seed) throws IOException {
        try {
            Scenario run = new Scenario(seed, 5, 6, backups);
            for (int round = 0; round < 25; round++) {
                disturb(run);
                boolean unused = run.runSteps(run.random.nextInt(10));
            }
            run.finish(anyList(run));
            return run.hosts.time.now();
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
        }
    }

    private static void disturb(Scenario run) throws IOException {
        SimulatedHosts hosts = run.hosts;
        String node = run.random.pick(hosts.all());
        int dice = run.random.nextInt(100);
        if (dice < 35) {
            run.request(anyList(run));
        } else if (dice < 50) {
            hosts.crash(node);
        } else if (dice < 53) {
            hosts.all().forEach(hosts::crash);
            hosts.heal();
        } else if (dice < 63) {
            hosts.isolate(List.of(node, run.random.pick(hosts.all())));
        } else if (dice < 73) {
            run.loseDisk(node);
            hosts.heal();
        } else if (dice < 77) {
            run.restore(run.random.nextBoolean() ? List.of() : anyList(run));
        } else {
            hosts.heal();
        }
    }

    private static List<String> anyList(Scenario run) {
        List<String> list = new ArrayList<>(run.hosts.all());
        for (int dropped = run.random.nextInt(4); dropped > 0; dropped--) {
            list.remove(run.random.nextInt(list.size()));
        }
        return list;
    }
}
