package dev.lockstep.raft.spring;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.ApplicationListener;

/**
 * Fails the application's liveness probe after a JVM error has stopped the host, because only a
 * restart clears that fault. Starts when the application is ready: before that, Spring Boot would
 * overwrite the state.
 */
final class LivenessReporter implements ApplicationListener<ApplicationReadyEvent> {
    private final RaftHost host;
    private final ApplicationEventPublisher publisher;

    LivenessReporter(RaftHost host, ApplicationEventPublisher publisher) {
        this.host = host;
        this.publisher = publisher;
    }

    @Override
    public void onApplicationEvent(ApplicationReadyEvent event) {
        for (RaftGroup group : host.groups()) {
            var unused = group.stopped().whenComplete((result, failure) -> report());
        }
        report();
    }

    private void report() {
        String code = Fault.Code.JVM_ERROR.name();
        if (host.health().notLive().stream().anyMatch(reason -> reason.contains(code))) {
            AvailabilityChangeEvent.publish(publisher, host, LivenessState.BROKEN);
        }
    }
}
