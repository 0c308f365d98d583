package dev.lockstep.consumers;

import dev.lockstep.raft.metrics.micrometer.MicrometerMetrics;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;

/** Runs both scenarios in a Spring Boot application and reports to its meter registry. */
@SpringBootApplication(proxyBeanMethods = false)
@Import(SpringStarterScenario.class)
final class SpringConsumer {
    private SpringConsumer() {}

    @Bean
    ByteSum sum() {
        return new ByteSum();
    }

    @Bean
    SpringInventory inventory() {
        return new SpringInventory();
    }

    public static void main(String[] args) throws Exception {
        Environment.verify(args[0]);
        try (var context =
                        SpringApplication.run(
                                SpringConsumer.class,
                                "--lockstep.storage.directory=target/lockstep/${random.uuid}",
                                "--lockstep.single-node=true",
                                "--lockstep.storage.segment-bytes=4MB",
                                "--lockstep.client-server.listen=127.0.0.1:0",
                                "--management.endpoint.health.group.readiness.include=readinessState,lockstep",
                                "--server.address=127.0.0.1",
                                "--server.port=0");
                ThreeNodes nodes = new ThreeNodes()) {
            context.getBean(SpringStarterScenario.class).run(context);

            MeterRegistry registry = context.getBean(MeterRegistry.class);
            nodes.start(node -> MicrometerMetrics.builder(registry, node).histograms().build());
            nodes.runScenario();

            Timer syncs =
                    registry.get("lockstep.log.write").tag("node", nodes.runningNode()).timer();
            assert syncs.count() > 0 : "no sync was recorded";
            assert syncs.takeSnapshot().histogramCounts().length > 0 : "the timer has no buckets";
        }
    }
}
