package dev.lockstep.consumers;

import dev.lockstep.raft.metrics.micrometer.MicrometerMetrics;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;

/** Runs the scenario in a Spring Boot application and reports to its meter registry. */
@SpringBootApplication(proxyBeanMethods = false)
final class SpringConsumer {
    private SpringConsumer() {}

    public static void main(String[] args) throws Exception {
        Environment.verify(args[0]);
        try (var context =
                        SpringApplication.run(
                                SpringConsumer.class,
                                "--server.address=127.0.0.1",
                                "--server.port=0");
                ThreeNodes nodes = new ThreeNodes()) {
            MeterRegistry registry = context.getBean(MeterRegistry.class);
            nodes.start(node -> MicrometerMetrics.builder(registry, node).histograms().build());
            nodes.runScenario();

            Timer syncs = registry.get("lockstep.log.write").timer();
            assert syncs.count() > 0 : "no sync was recorded";
            assert syncs.takeSnapshot().histogramCounts().length > 0 : "the timer has no buckets";
        }
    }
}
