package dev.lockstep.examples.scheduler;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.SpringApplication;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.EventListener;

/** Starts and stops the application as a remote client of a host that outlives it. */
@Tag("slow")
class SchedulerTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    record Elected() {}

    static class Audit {
        final CompletableFuture<Elected> heard = new CompletableFuture<>();

        @EventListener
        void onElected(Elected event) {
            heard.complete(event);
        }
    }

    private final Logger log = (Logger) LoggerFactory.getLogger(Scheduler.class);
    private final CompletableFuture<Void> published = new CompletableFuture<>();

    @Test
    void callbackReachesEventListenersAndShutdownResigns() throws IOException {
        try (RaftCluster cluster = RaftCluster.real(1);
                Coordination member = Coordination.open(cluster.host("n1"));
                ClientServer server =
                        ClientServer.builder().listen("127.0.0.1:0").start(cluster.host("n1"))) {
            SpringApplication application = new SpringApplication(Scheduler.class, Audit.class);
            application.addInitializers(this::publishFromCallback, this::delayStartup);
            try (ConfigurableApplicationContext context =
                    application.run(
                            "--lockstep.node=app",
                            "--lockstep.cluster=" + cluster.host("n1").identity().cluster().value(),
                            "--lockstep.client.seeds=" + server.address(),
                            "--lockstep.coordination.lease-ttl=1h")) {
                assertThat(published).succeedsWithin(TIMEOUT);
                assertThat(context.getBean(Audit.class).heard).isDone();
                assertThat(member.election("report").leader()).isPresent();
            }

            Awaitility.await("the leadership ends before its lease would")
                    .atMost(TIMEOUT)
                    .until(() -> member.election("report").leader().isEmpty());
        } finally {
            log.detachAndStopAllAppenders();
        }
    }

    /** Makes the callback publish an event, through the line that it logs. */
    private void publishFromCallback(ConfigurableApplicationContext application) {
        AppenderBase<ILoggingEvent> appender =
                new AppenderBase<>() {
                    @Override
                    protected void append(ILoggingEvent line) {
                        if (line.getMessage().equals("Elected")) {
                            application.publishEvent(new Elected());
                            published.complete(null);
                        }
                    }
                };
        appender.start();
        log.setLevel(Level.INFO);
        log.addAppender(appender);
    }

    /**
     * Stands for slow beans: a candidate that has joined during startup is elected before it ends.
     */
    private void delayStartup(ConfigurableApplicationContext context) {
        context.getBeanFactory()
                .addBeanPostProcessor(
                        new BeanPostProcessor() {
                            @Override
                            public Object postProcessAfterInitialization(Object bean, String name) {
                                if (bean instanceof Scheduler
                                        && context.getBean(Coordination.class).hasStandingWork()) {
                                    assertThat(published).succeedsWithin(TIMEOUT);
                                }
                                return bean;
                            }
                        });
    }
}
