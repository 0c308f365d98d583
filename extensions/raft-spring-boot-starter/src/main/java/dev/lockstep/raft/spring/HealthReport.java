package dev.lockstep.raft.spring;

import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.node.HostHealth;
import dev.lockstep.raft.node.HostStatus;
import dev.lockstep.raft.node.RaftHost;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;

/** The result of a health check, independent of the Actuator version. */
record HealthReport(String status, Map<String, Object> details) {
    private static final int PROBE_TIMEOUT_SECONDS = 2;

    static HealthReport of(Optional<RaftHost> host, Optional<Coordination> coordination) {
        return host.map(HealthReport::ofMember)
                .or(() -> coordination.map(HealthReport::ofClient))
                .orElse(new HealthReport("UNKNOWN", Map.of()));
    }

    private static HealthReport ofMember(RaftHost host) {
        HostHealth health = host.health();
        HostStatus status = host.status();
        Map<String, Object> details = new LinkedHashMap<>();
        details.put("node", host.identity().node().value());
        details.put("groups", status.groups());
        details.put("led", status.led());
        details.put("connectedPeers", status.connectedPeers().stream().map(NodeId::value).toList());
        details.put("notLive", health.notLive());
        details.put("notReady", health.notReady());
        details.put("pending", health.pending());
        details.put(
                "findings",
                host.findings().stream()
                        .filter(each -> each.severity() != HostFinding.Severity.OK)
                        .map(HealthReport::describe)
                        .toList());
        return new HealthReport(health.isLive() && health.isReady() ? "UP" : "DOWN", details);
    }

    /** A map, so that the application's JSON settings for records do not matter. */
    private static Map<String, String> describe(HostFinding finding) {
        Map<String, String> fields = new LinkedHashMap<>();
        fields.put("check", finding.check());
        fields.put("severity", finding.severity().name());
        Optional.ofNullable(finding.code()).ifPresent(code -> fields.put("code", code));
        Optional.ofNullable(finding.group()).ifPresent(group -> fields.put("group", group));
        fields.put("message", finding.message());
        Optional.ofNullable(finding.remedy()).ifPresent(remedy -> fields.put("remedy", remedy));
        return fields;
    }

    /** Any linearizable read proves that the client reaches a quorum. */
    private static HealthReport ofClient(Coordination coordination) {
        try {
            QuorumProbe.send(coordination)
                    .orTimeout(PROBE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                    .join();
            return new HealthReport("UP", Map.of());
        } catch (CompletionException e) {
            return new HealthReport(
                    "DOWN",
                    Map.of("notReady", List.of("cannot read from the cluster: " + e.getCause())));
        }
    }
}
