package dev.lockstep.examples.scheduler;

import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.coordination.LeaderElection;
import dev.lockstep.raft.coordination.LeaderElection.Candidate;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.event.EventListener;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

/** Runs a job every second, on the elected instance only. */
@SpringBootApplication(proxyBeanMethods = false)
@EnableScheduling
public class Scheduler {
    private static final Logger LOG = LoggerFactory.getLogger(Scheduler.class);

    private final LeaderElection election;
    private final String node;
    private volatile Optional<Candidate> candidate = Optional.empty();

    Scheduler(Coordination coordination, @Value("${lockstep.node:local}") String node) {
        this.election = coordination.election("report");
        this.node = node;
    }

    @EventListener(ApplicationReadyEvent.class)
    void join() {
        candidate = Optional.of(election.join(node, permit -> LOG.info("Elected")));
    }

    @Scheduled(fixedDelay = 1000)
    void reportIfElected() {
        candidate.ifPresent(joined -> joined.token().ifPresent(this::report));
    }

    private void report(long token) {
        // Store the token before reading, so that the database can refuse a deposed instance.
        LOG.info("Running the job with token {}", token);
    }

    public static void main(String[] args) {
        SpringApplication.run(Scheduler.class, args);
    }
}
