package dev.lockstep.raft.harness;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Tag("long")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class BrokenBuildIT {
    @ParameterizedTest
    @EnumSource
    void harnessFindsAViolationInTheHistory(BrokenBuild build) throws Exception {
        BrokenBuild.Verdict verdict = build.test(line -> {});
        assertThat(verdict.caught()).as(verdict.text()).isTrue();
    }
}
