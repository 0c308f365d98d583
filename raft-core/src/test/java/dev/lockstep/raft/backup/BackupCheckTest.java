package dev.lockstep.raft.backup;

import static dev.lockstep.raft.model.HostFinding.Severity.NOT_CHECKED;
import static dev.lockstep.raft.model.HostFinding.Severity.OK;
import static dev.lockstep.raft.model.HostFinding.Severity.WARNING;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.HostFinding;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class BackupCheckTest {
    private static final Duration DAY = Duration.ofDays(1);
    private static final Path SET = Path.of("set");

    @Test
    void warnsAfterTwoIntervalsOrAFailure() {
        assertThat(severity(DAY.multipliedBy(2), SET, null)).isEqualTo(OK);
        assertThat(severity(DAY.multipliedBy(2).plusMillis(1), SET, null)).isEqualTo(WARNING);
        assertThat(severity(Duration.ZERO, SET, "no space")).isEqualTo(WARNING);
    }

    @Test
    void firstBackupIsNotCheckedUntilItIsLate() {
        assertThat(severity(DAY, null, null)).isEqualTo(NOT_CHECKED);
        assertThat(severity(DAY.plusMillis(1), null, null)).isEqualTo(WARNING);
    }

    private static HostFinding.Severity severity(Duration age, Path set, String failure) {
        return BackupCheck.schedule(new BackupStatus(Path.of("b"), DAY, age, set, null, failure))
                .severity();
    }
}
