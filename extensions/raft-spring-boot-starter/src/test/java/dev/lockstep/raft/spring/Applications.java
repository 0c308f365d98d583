package dev.lockstep.raft.spring;

import java.nio.file.Path;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** Creates application contexts with the starter. */
final class Applications {
    private Applications() {}

    static ApplicationContextRunner in(Path directory) {
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(LockstepAutoConfiguration.class))
                .withInitializer(
                        context ->
                                context.getEnvironment()
                                        .getPropertySources()
                                        .remove("systemProperties"))
                .withPropertyValues(
                        "lockstep.storage.directory=" + directory,
                        "lockstep.storage.segment-bytes=4MB",
                        "lockstep.election-timeout=3s");
    }
}
