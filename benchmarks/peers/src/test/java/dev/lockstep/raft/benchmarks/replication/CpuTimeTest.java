package dev.lockstep.raft.benchmarks.replication;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class CpuTimeTest {
    @Test
    void countsTheUserAndSystemTimeOfCompilerThreadsOnly() {
        String fields = " S 1 7 7 0 -1 4194368 9000 0 2 0 1500 34 8 9 20 0";

        assertThat(CpuTime.compilerTicks("12 (C2 CompilerThre)" + fields)).isEqualTo(1_534);
        assertThat(CpuTime.compilerTicks("13 (GC Thread#0)" + fields)).isZero();
    }
}
