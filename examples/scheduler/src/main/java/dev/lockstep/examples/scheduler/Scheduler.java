package dev.lockstep.examples.scheduler;

import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.coordination.LeaderElection.Candidate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

/** Runs a job every second, on the elected instance only. */
@SpringBootApplication(proxyBeanMethods = false)
@EnableScheduling
public class Scheduler {
    private static final Logger LOG = LoggerFactory.getLogger(Scheduler.class);

    private final Candidate candidate;

    Scheduler(Coordination coordination, @Value("${lockstep.node:local}") String node) {
        candidate = coordination.election("report").join(node, permit -> LOG.info("Elected"));
    }

    @Scheduled(fixedDelay = 1000)
    void report() {
        // Send the token with each write, so that the database can refuse a deposed instance.
        candidate.token().ifPresent(token -> LOG.info("Running the job with token {}", token));
    }

    public static void main(String[] args) {
        SpringApplication.run(Scheduler.class, args);
    }
}
