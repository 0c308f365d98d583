package dev.lockstep.raft.spring;

import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.runtime.subscription.StandingTask;
import java.util.Optional;
import java.util.stream.Stream;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.PayloadApplicationEvent;
import org.springframework.context.event.GenericApplicationListener;
import org.springframework.context.event.GenericApplicationListenerAdapter;
import org.springframework.context.support.AbstractApplicationContext;
import org.springframework.core.ResolvableType;

/** Finds the work for which an application should keep running without a thread of its own. */
final class StandingWork {
    private final ConfigurableApplicationContext context;

    StandingWork(ConfigurableApplicationContext context) {
        this.context = context;
    }

    /** Describes some of the current work, or returns an empty value if there is none. */
    Optional<String> find() {
        if (beans(ClientServer.class).findAny().isPresent()) {
            return Optional.of("a client port");
        }
        if (beans(Coordination.class).anyMatch(Coordination::hasStandingWork)) {
            return Optional.of("a candidate, watch, registration or acquisition");
        }
        if (StandingTask.exists()) {
            return Optional.of("a subscription, watch or candidate");
        }
        if (beans(RaftHost.class).findAny().isEmpty()) {
            return Optional.empty();
        }
        if (new EnvironmentSettings(context.getEnvironment()).has("admin.listen")) {
            return Optional.of("an admin port");
        }
        return hasLeadershipListener()
                ? Optional.of("a listener for leadership events")
                : Optional.empty();
    }

    /** Creates no lazy bean. */
    private <T> Stream<T> beans(Class<T> type) {
        ConfigurableListableBeanFactory beans = context.getBeanFactory();
        return Stream.of(beans.getBeanNamesForType(type, false, false))
                .filter(beans::containsSingleton)
                .map(beans::getBean)
                .filter(type::isInstance)
                .map(type::cast);
    }

    private boolean hasLeadershipListener() {
        return context instanceof AbstractApplicationContext listeners
                && listeners.getApplicationListeners().stream()
                        .map(GenericApplicationListenerAdapter::new)
                        .filter(listener -> !hears(listener, Object.class)) // not one for any event
                        .anyMatch(
                                listener ->
                                        hears(listener, LeadershipTakenEvent.class)
                                                || hears(listener, LeadershipLostEvent.class));
    }

    private static boolean hears(GenericApplicationListener listener, Class<?> payload) {
        return listener.supportsEventType(
                ResolvableType.forClassWithGenerics(PayloadApplicationEvent.class, payload));
    }
}
