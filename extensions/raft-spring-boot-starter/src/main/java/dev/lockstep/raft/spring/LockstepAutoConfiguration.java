package dev.lockstep.raft.spring;

import java.util.List;
import java.util.concurrent.Executor;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.ConfigurableEnvironment;

/**
 * Runs a host, or a remote client if {@code lockstep.client.seeds} is set. Startup never waits for
 * other processes.
 *
 * <p>The host, the client and {@code Coordination} close when beans are destroyed. By then Spring
 * has stopped the web server, message listeners and schedulers, and destroyed the beans that use
 * Lockstep.
 */
@AutoConfiguration
@Conditional(PropertyCondition.StarterEnabled.class)
@Import({
    MemberConfiguration.class,
    ClientConfiguration.class,
    CoordinationConfiguration.class,
    ShardsConfiguration.class,
    TracingConfiguration.class,
    HealthConfiguration.class,
    WithLockAutoConfiguration.class
})
public final class LockstepAutoConfiguration {
    LockstepAutoConfiguration() {}

    @Bean
    @Conditional(AotBuild.class)
    static AotBeanSelector lockstepAotBeanSelector(ConfigurableEnvironment environment) {
        return new AotBeanSelector(environment);
    }

    @Bean
    KeepAlive lockstepKeepAlive(ConfigurableApplicationContext context) {
        return new KeepAlive(context.getEnvironment(), new StandingWork(context)::find);
    }

    /** An executor that is set to finish its tasks does so only when it is destroyed. */
    @Bean
    SmartInitializingSingleton lockstepClosesAfterExecutors(ConfigurableListableBeanFactory beans) {
        return () -> {
            for (String executor : beans.getBeanNamesForType(Executor.class, false, false)) {
                for (String resource :
                        List.of(
                                "lockstepHost",
                                "lockstepClient",
                                "lockstepCoordination",
                                "lockstepShardSets")) {
                    if (beans.containsLocalBean(resource)) {
                        beans.registerDependentBean(resource, executor);
                    }
                }
            }
        };
    }
}
