package dev.lockstep.raft.spring;

import java.util.List;
import java.util.Map;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;

/**
 * Enables the {@code readinessState} indicator by default if the readiness group lists it beside
 * {@code lockstep}. Spring Boot 3 creates it only on Kubernetes, and refuses to start elsewhere.
 */
final class ReadinessStateInitializer
        implements ApplicationContextInitializer<ConfigurableApplicationContext> {
    @Override
    public void initialize(ConfigurableApplicationContext context) {
        ConfigurableEnvironment environment = context.getEnvironment();
        if (isNeeded(environment)) {
            environment
                    .getPropertySources()
                    .addLast(
                            new MapPropertySource(
                                    "lockstepReadiness",
                                    Map.of("management.health.readinessstate.enabled", true)));
        }
    }

    static boolean isNeeded(ConfigurableEnvironment environment) {
        List<String> included =
                Binder.get(environment)
                        .bind(
                                "management.endpoint.health.group.readiness.include",
                                Bindable.listOf(String.class))
                        .orElse(List.of());
        return included.containsAll(List.of("readinessState", "lockstep"));
    }
}
