package dev.lockstep.raft.spring;

import java.nio.file.Path;
import java.util.Map;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;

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
                .withInitializer(context -> runAloneWithoutAddresses(context.getEnvironment()))
                .withPropertyValues(
                        "lockstep.storage.directory=" + directory,
                        "lockstep.storage.segment-bytes=4MB",
                        "lockstep.election-timeout=3s");
    }

    private static void runAloneWithoutAddresses(ConfigurableEnvironment environment) {
        EnvironmentSettings settings = new EnvironmentSettings(environment);
        if (!settings.has("peers") && !settings.has("client.seeds")) {
            environment
                    .getPropertySources()
                    .addLast(new MapPropertySource("alone", Map.of("lockstep.single-node", true)));
        }
    }
}
