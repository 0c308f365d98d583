package dev.lockstep.raft.benchmarks.replication;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class CpuTimeTest {
    @Test
    void busiestThreadIsTheOneThatWorkedMostMeanwhile() {
        var before =
                new CpuTime(
                        ofSeconds(9), ofSeconds(0), Map.of("1", ofSeconds(8), "2", ofSeconds(1)));
        var after =
                new CpuTime(
                        ofSeconds(15),
                        ofSeconds(0),
                        Map.of("1", ofSeconds(9), "2", ofSeconds(4), "3", ofSeconds(2)));

        assertThat(after.minus(before).busiestThread()).hasSeconds(3);
    }

    @Test
    void countsTheUserAndSystemTimeOfCompilerThreadsOnly() {
        String fields = " S 1 7 7 0 -1 4194368 9000 0 2 0 1500 34 8 9 20 0";

        assertThat(CpuTime.compilerTicks("12 (C2 CompilerThre)" + fields)).isEqualTo(1_534);
        assertThat(CpuTime.compilerTicks("13 (GC Thread#0)" + fields)).isZero();
    }
}
