package dev.lockstep.raft.metrics.micrometer;

import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.model.HostFinding.Severity;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.LogStore;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/** The gauges of a host's findings, and of the free space and certificates behind them. */
final class FindingMeters {
    /** Stands for the checks that the application has added, so that the series are fixed. */
    private static final String APPLICATION = "application";

    /** One run of the checks serves all gauges of a scrape. */
    private static final long REUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final RaftHost host;
    private final Set<String> checks = ConcurrentHashMap.newKeySet();
    private List<HostFinding> findings = List.of();
    private List<LogStore.Volume> volumes = List.of();
    private long sampledNanos = System.nanoTime() - REUSE_NANOS;

    FindingMeters(RaftHost host) {
        this.host = host;
    }

    void register(Registered registered) {
        HostFinding.CHECKS.forEach(check -> register(registered, check));
        register(registered, APPLICATION);
        for (String code : HostFinding.CODES) {
            registered.gauge(
                    "lockstep.faults.active",
                    "Findings with a fault code",
                    () -> count(each -> code.equals(each.code())),
                    "code",
                    code);
        }
        for (String volume : List.of("log", "snapshot")) {
            registered.gauge(
                    "lockstep.disk.free.bytes",
                    "Usable space on the volume",
                    () -> space(volume, LogStore.Volume::usableBytes),
                    "volume",
                    volume);
            registered.gauge(
                    "lockstep.disk.size.bytes",
                    "Size of the volume",
                    () -> space(volume, LogStore.Volume::totalBytes),
                    "volume",
                    volume);
        }
        registered.gauge(
                "lockstep.certificate.left.seconds",
                "Seconds until the first certificate in the chain of any port expires",
                this::certificateLeftSeconds);
    }

    /** Gives a check its own gauges, unless it has them. */
    void register(Registered registered, String check) {
        if (checks.add(check)) {
            for (Severity severity :
                    List.of(Severity.CRITICAL, Severity.WARNING, Severity.NOT_CHECKED)) {
                registered.gauge(
                        "lockstep.findings",
                        "Findings of the health checks",
                        () -> count(each -> each.severity() == severity && tag(each).equals(check)),
                        "check",
                        check,
                        "severity",
                        severity.name().toLowerCase(Locale.ROOT));
            }
        }
    }

    private String tag(HostFinding finding) {
        return checks.contains(finding.check()) ? finding.check() : APPLICATION;
    }

    private synchronized long count(Predicate<HostFinding> test) {
        sample();
        return findings.stream().filter(test).count();
    }

    private synchronized double space(String contents, ToLongFunction<LogStore.Volume> bytes) {
        sample();
        return volumes.stream()
                .filter(each -> each.contents().contains(contents) && each.totalBytes() > 0)
                .mapToDouble(bytes::applyAsLong)
                .min()
                .orElse(Double.NaN);
    }

    private void sample() {
        if (System.nanoTime() - sampledNanos >= REUSE_NANOS) {
            findings = host.findings();
            try {
                volumes = host.volumes();
            } catch (IOException e) {
                volumes = List.of(); // the findings give the reason
            }
            sampledNanos = System.nanoTime();
        }
    }

    private double certificateLeftSeconds() {
        long nowMillis = System.currentTimeMillis();
        return host.certificates().stream()
                .flatMap(port -> port.own().stream())
                .mapToLong(each -> each.getNotAfter().toInstant().toEpochMilli() - nowMillis)
                .mapToDouble(millis -> (double) TimeUnit.MILLISECONDS.toSeconds(millis))
                .min()
                .orElse(Double.NaN);
    }
}
