package dev.lockstep.raft.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.env.StandardEnvironment;

/** Compares the bean definitions that remain from an AOT build with those of an ordinary start. */
class AotBeanSelectorTest {
    private static final String SEEDS = "lockstep.client.seeds=127.0.0.1:1";

    @ParameterizedTest
    @ValueSource(
            strings = {
                "lockstep.enabled=true",
                SEEDS,
                "lockstep.client.seeds[0]=127.0.0.1:1",
                SEEDS + " lockstep.temporary=true",
                SEEDS + " lockstep.coordination.enabled=false",
                "lockstep.enabled=false",
                "management.health.lockstep.enabled=false",
                "management.health.defaults.enabled=false"
            })
    void propertiesAtStartupSelectTheBeans(String properties) {
        DefaultListableBeanFactory generated =
                definitions(
                        "spring.aot.processing=true lockstep.enabled=false"
                                + " lockstep.coordination.enabled=false");
        new AotBeanSelector(environment(properties)).postProcessBeanDefinitionRegistry(generated);
        assertThat(names(generated))
                .containsExactlyInAnyOrderElementsOf(names(definitions(properties)));
    }

    @Test
    void readinessStateThatTheBuildLeftOutIsExplained() {
        DefaultListableBeanFactory generated = definitions("spring.aot.processing=true");
        generated.registerBeanDefinition(
                "healthEndpointGroupMembershipValidator", new RootBeanDefinition(Object.class));
        AotBeanSelector selector =
                new AotBeanSelector(
                        environment(
                                "management.endpoint.health.group.readiness.include="
                                        + "readinessState,lockstep"));
        assertThatThrownBy(() -> selector.postProcessBeanDefinitionRegistry(generated))
                .hasMessageContainingAll("AOT", "at build time");
    }

    @Test
    void readinessStateThatTheBuildIncludedIsAccepted() {
        DefaultListableBeanFactory generated = definitions("spring.aot.processing=true");
        for (String name :
                List.of(
                        "healthEndpointGroupMembershipValidator",
                        "readinessStateHealthIndicator")) {
            generated.registerBeanDefinition(name, new RootBeanDefinition(Object.class));
        }
        new AotBeanSelector(
                        environment(
                                "management.endpoint.health.group.readiness.include="
                                        + "readinessState,lockstep"))
                .postProcessBeanDefinitionRegistry(generated);
        assertThat(names(generated)).contains("lockstepHealthIndicator");
    }

    @Test
    void clientInAChildContextDoesNotUseTheGroupsOfItsParent() {
        AnnotationConfigApplicationContext child = new AnnotationConfigApplicationContext();
        child.getDefaultListableBeanFactory()
                .setParentBeanFactory(definitions("lockstep.enabled=true"));
        child.setEnvironment(environment(SEEDS));
        child.register(LockstepAutoConfiguration.class);
        child.refreshForAotProcessing(new RuntimeHints());
        assertThat(child.getBeanDefinitionNames()).contains("lockstepClient", "lockstepGroups");
    }

    private static StandardEnvironment environment(String properties) {
        StandardEnvironment environment = new StandardEnvironment();
        TestPropertyValues.of(properties.split(" ", -1)).applyTo(environment);
        return environment;
    }

    /** Evaluates the conditions and creates no bean. Generated code has the merged definitions. */
    private static DefaultListableBeanFactory definitions(String properties) {
        AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
        context.setAllowBeanDefinitionOverriding(false);
        context.setEnvironment(environment(properties));
        context.register(LockstepAutoConfiguration.class);
        context.refreshForAotProcessing(new RuntimeHints());
        DefaultListableBeanFactory merged = new DefaultListableBeanFactory();
        for (String name : context.getBeanDefinitionNames()) {
            merged.registerBeanDefinition(
                    name, context.getBeanFactory().getMergedBeanDefinition(name));
        }
        return merged;
    }

    private static List<String> names(DefaultListableBeanFactory beans) {
        return List.of(beans.getBeanDefinitionNames()).stream()
                .filter(name -> name.contains("lockstep"))
                .filter(name -> !name.equals("lockstepAotBeanSelector"))
                .map(name -> beans.getAliases(name).length > 0 ? beans.getAliases(name)[0] : name)
                .toList();
    }
}
