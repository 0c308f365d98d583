package dev.lockstep.raft.admin;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import org.junit.jupiter.api.Test;

class AdminRoutesTest {
    @Test
    void everyFileOfTheDashboardIsReadInAdvance() {
        File folder = new File("src/main/resources/dev/lockstep/raft/admin/dashboard");

        assertThat(AdminRoutes.DASHBOARD_FILES).containsExactlyInAnyOrder(folder.list());
    }
}
