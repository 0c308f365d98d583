package dev.lockstep.raft.testkit.runtime.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.runtime.LoggedLines;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.engine.net.MessageCodec;
import dev.lockstep.raft.testkit.engine.net.SimulatedNetwork;
import dev.lockstep.raft.testkit.machines.Sum;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Many groups on hosts whose core loops get too little CPU, in simulated time. */
@Tag("slow")
@Tag("simulation")
@Isolated
class ElectionStormTest {
    private static final int GROUPS = 100;
    private static final long SECOND = 1_000_000_000;

    private VirtualTime time;
    private final List<StarvedHost> hosts = new ArrayList<>();

    @AutoClose
    private final LoggedLines log = new LoggedLines("dev.lockstep.raft.runtime", Level.WARN);

    private void start(int coreLoops) throws IOException {
        start(coreLoops, 7);
    }

    private void start(int coreLoops, long seed) throws IOException {
        time = new VirtualTime(seed);
        SimulatedNetwork network = new SimulatedNetwork(time, MessageCodec.BY_REFERENCE);
        for (int i = 0; i < 3; i++) {
            hosts.add(new StarvedHost(time, network, i, coreLoops));
        }
        for (StarvedHost each : hosts) {
            for (int i = 0; i < GROUPS; i++) {
                each.groups.add(each.host.open("g" + i, new Sum()));
            }
        }
    }

    /** Counts the groups whose replicas all name the same leader, which is running. */
    private int led() {
        int led = 0;
        for (int i = 0; i < GROUPS; i++) {
            int group = i;
            var statuses = hosts.stream().map(each -> each.groups.get(group).status()).toList();
            if (statuses.stream().anyMatch(status -> status.role() == Role.LEADER)
                    && statuses.stream().map(status -> status.leader()).distinct().count() == 1) {
                led++;
            }
        }
        return led;
    }

    private int elections() {
        return hosts.stream().mapToInt(each -> each.elections).sum();
    }

    private void starve(long... costsMicros) {
        for (int i = 0; i < costsMicros.length; i++) {
            hosts.get(i).costNanos = costsMicros[i] * 1_000;
        }
    }

    /** Allows the storm some time, and then requires a minute with at most stray elections. */
    private void assertSettlesWithin(int seconds) {
        time.runFor(seconds * SECOND);
        int before = elections();
        for (int i = 0; i < 6; i++) {
            assertThat(led()).as("groups with a leader").isEqualTo(GROUPS);
            time.runFor(10 * SECOND);
        }
        assertThat(elections() - before).as("elections").isLessThanOrEqualTo(GROUPS / 50);
    }

    private List<String> warnings() {
        return log.messages();
    }

    @ParameterizedTest
    @CsvSource({"1000, 1000, 1000", "500, 1000, 2000", "0, 2000, 2000"})
    void leadersSettleOnStarvedHosts(long first, long second, long third) throws IOException {
        start(1);
        time.runFor(2 * SECOND);
        starve(first, second, third);

        assertSettlesWithin(90);
    }

    @ParameterizedTest
    @CsvSource({"7, 500, 1000", "2, 0, 2000"})
    void nineInTenGroupsKeepALeaderOnSixteenStarvedLoops(long seed, long first, long second)
            throws IOException {
        start(16, seed);
        time.runFor(2 * SECOND);
        starve(first, second, 2000);
        time.runFor(90 * SECOND);

        for (int i = 0; i < 6; i++) {
            assertThat(led()).as("groups with a leader").isGreaterThanOrEqualTo(GROUPS * 9 / 10);
            time.runFor(10 * SECOND);
        }
    }

    @Test
    void groupsFailOverToAStarvedMajority() throws IOException {
        start(1);
        time.runFor(2 * SECOND);
        starve(0, 0, 2000);
        hosts.remove(0).process.kill();

        assertSettlesWithin(90);
    }

    @Test
    void starvedHostsBootstrapAndBlameTheCpuInsteadOfTheirClocks() throws IOException {
        start(1);
        starve(1000, 3000, 3000);

        assertSettlesWithin(240);
        assertThat(warnings())
                .anyMatch(line -> line.contains("short of CPU"))
                .noneMatch(line -> line.contains("wall clock"));
    }

    @Test
    void oneStalledLoopDoesNotSlowALaterFailover() throws IOException {
        start(4);
        time.runFor(2 * SECOND);
        hosts.get(0).stalledUntilNanos = time.now() + 10 * SECOND;
        time.runFor(13 * SECOND);
        assertThat(warnings()).anyMatch(line -> line.contains("stretched"));

        hosts.remove(0).process.pause();
        time.runFor(4 * SECOND);

        assertThat(led()).isEqualTo(GROUPS);
    }

    @Test
    void silentHostIsReplacedPromptlyOnceStarvationHasEnded() throws IOException {
        start(16);
        time.runFor(2 * SECOND);
        starve(0, 2000, 2000);
        time.runFor(30 * SECOND);
        starve(0, 0, 0);
        time.runFor(5 * SECOND);
        hosts.remove(0).process.pause();

        time.runFor(4 * SECOND);

        assertThat(led()).isEqualTo(GROUPS);
    }
}
