package dev.lockstep.raft.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

@Isolated
@Tag("slow")
@ExtendWith(OutputCaptureExtension.class)
class SingleNodeLogTest {
    @TempDir Path directory;

    private final Logger lifecycle =
            (Logger) LoggerFactory.getLogger("dev.lockstep.raft.runtime.LifecycleLog");

    @AfterEach
    void restoreLevel() {
        lifecycle.setLevel(null);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void logsWhyItRunsAloneAndNoAddress(boolean temporary, CapturedOutput output) {
        lifecycle.setLevel(Level.INFO);
        String cause = temporary ? "lockstep.temporary is true" : "lockstep.single-node is true";
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(LockstepAutoConfiguration.class))
                .withPropertyValues(
                        "lockstep.temporary=" + temporary,
                        "lockstep.single-node=true",
                        temporary
                                ? "lockstep.peers=n1=127.0.0.1:7100"
                                : "lockstep.storage.directory=" + directory)
                .run(
                        context -> {
                            assertThat(context).hasNotFailed();
                            await().until(() -> output.getAll().contains(", address "));
                            assertThat(output)
                                    .contains(cause + ": running as a single", ", address none")
                                    .doesNotContain("127.0.0.1");
                        });
    }
}
