package dev.lockstep.raft.spring;

import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.Map;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.BeanDefinitionRegistryPostProcessor;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.core.env.ConfigurableEnvironment;

/**
 * Applies the starter's {@link PropertyCondition}s when an application that was built with AOT
 * starts. Such a build defines the beans of every mode, and this class removes those that the
 * deployment's properties exclude, before any of them is created.
 */
final class AotBeanSelector implements BeanDefinitionRegistryPostProcessor {
    private static final PropertyCondition STARTER = new PropertyCondition.StarterEnabled();
    private static final Map<Class<?>, PropertyCondition> CONDITIONS =
            Map.of(
                    LockstepAutoConfiguration.class,
                    STARTER,
                    TracingConfiguration.class,
                    STARTER,
                    MemberConfiguration.class,
                    new PropertyCondition.Member(),
                    ShardsConfiguration.class,
                    new PropertyCondition.Member(),
                    ClientConfiguration.class,
                    new PropertyCondition.Client(),
                    CoordinationConfiguration.class,
                    new PropertyCondition.CoordinationEnabled(),
                    HealthConfiguration.class,
                    new PropertyCondition.HealthEnabled());

    private final ConfigurableEnvironment environment;

    AotBeanSelector(ConfigurableEnvironment environment) {
        this.environment = environment;
    }

    @Override
    public void postProcessBeanDefinitionRegistry(BeanDefinitionRegistry registry) {
        if (AotBuild.isRunning(environment)) {
            return;
        }
        for (String name : registry.getBeanDefinitionNames()) {
            PropertyCondition condition =
                    CONDITIONS.get(declaringClass(registry.getBeanDefinition(name)).getNestHost());
            if (condition != null
                    && !(STARTER.holds(environment) && condition.holds(environment))) {
                registry.removeBeanDefinition(name);
            }
        }
        if (registry.containsBeanDefinition(ClientConfiguration.AOT_GROUPS)) {
            registry.registerAlias(ClientConfiguration.AOT_GROUPS, "lockstepGroups");
        }
        explainMissingReadinessState(registry);
    }

    /** Returns the class that has the bean's factory method, or else the bean's own class. */
    private static Class<?> declaringClass(BeanDefinition definition) {
        Method factory =
                definition instanceof RootBeanDefinition root
                        ? root.getResolvedFactoryMethod()
                        : null;
        return factory != null
                ? factory.getDeclaringClass()
                : definition.getResolvableType().toClass();
    }

    /** That indicator is Spring Boot's, whose validator would refuse the group without a cause. */
    private void explainMissingReadinessState(BeanDefinitionRegistry registry) {
        if (ReadinessStateInitializer.isNeeded(environment)
                && registry.containsBeanDefinition("healthEndpointGroupMembershipValidator")
                && Arrays.stream(registry.getBeanDefinitionNames())
                        .noneMatch(name -> name.startsWith("readinessState"))) {
            throw new IllegalStateException(
                    "the readiness group includes readinessState, but the AOT build left that"
                            + " indicator out. Set management.endpoint.health.probes.enabled=true"
                            + " and management.health.readinessstate.enabled=true at build time,"
                            + " for example in application.properties");
        }
    }
}
