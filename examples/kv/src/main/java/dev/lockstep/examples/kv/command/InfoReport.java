package dev.lockstep.examples.kv.command;

import dev.lockstep.examples.kv.store.KvStore;
import dev.lockstep.raft.node.GroupStatus;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Builds the reply to INFO. */
final class InfoReport {
    /** The Redis version whose replies this server matches. */
    static final String REDIS_VERSION = "7.0.15";

    private static final List<String> EVERYTHING = List.of("all", "default", "everything");

    private InfoReport() {}

    /**
     * @param wanted lower-case section names; empty selects all sections
     */
    static String text(ServerContext serverContext, List<String> wanted) {
        boolean all = wanted.isEmpty() || wanted.stream().anyMatch(EVERYTHING::contains);
        StringBuilder text = new StringBuilder();
        sections(serverContext)
                .forEach(
                        (title, fields) -> {
                            if (all || wanted.contains(title.toLowerCase(Locale.ROOT))) {
                                text.append(text.isEmpty() ? "" : "\r\n")
                                        .append("# ")
                                        .append(title)
                                        .append("\r\n");
                                fields.forEach(
                                        (field, value) ->
                                                text.append(field)
                                                        .append(':')
                                                        .append(value)
                                                        .append("\r\n"));
                            }
                        });
        return text.toString();
    }

    private static Map<String, Map<String, Object>> sections(ServerContext serverContext) {
        Map<String, Map<String, Object>> sections = new LinkedHashMap<>();
        sections.put("Server", server(serverContext));
        sections.put("Clients", Map.of("connected_clients", serverContext.clients().get()));
        sections.put("Memory", memory(serverContext.store().memory()));
        sections.put("Stats", stats(serverContext));
        sections.put("Replication", Map.of("role", "master"));
        sections.put("Cluster", Map.of("cluster_enabled", 0));
        sections.put("Raft", raft(serverContext.group().status()));
        sections.put("Keyspace", keyspace(serverContext.store().counts()));
        return sections;
    }

    private static Map<String, Object> server(ServerContext serverContext) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("redis_version", REDIS_VERSION);
        fields.put("redis_mode", "standalone");
        fields.put("lockstep_version", Version.text());
        fields.put("enabled_application_version", serverContext.store().version());
        fields.put("process_id", ProcessHandle.current().pid());
        fields.put("tcp_port", serverContext.port());
        fields.put("uptime_in_seconds", serverContext.uptimeSeconds());
        return fields;
    }

    private static Map<String, Object> memory(KvStore.Memory memory) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("used_memory", memory.usedBytes());
        fields.put("maxmemory", memory.limit().bytes());
        fields.put("maxmemory_policy", "noeviction");
        return fields;
    }

    private static Map<String, Object> stats(ServerContext serverContext) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("total_connections_received", serverContext.connections().get());
        fields.put("total_commands_processed", serverContext.commands().get());
        return fields;
    }

    private static Map<String, Object> raft(GroupStatus status) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("raft_node", status.node());
        fields.put("raft_role", status.role().name().toLowerCase(Locale.ROOT));
        fields.put("raft_term", status.term());
        fields.put("raft_leader", status.leader() == null ? "" : status.leader());
        fields.put("raft_last_index", status.lastIndex());
        fields.put("raft_commit", status.commit());
        fields.put("raft_applied", status.applied());
        fields.put("raft_disk_full", status.diskFull() == null ? "" : status.diskFull());
        fields.put("raft_fault", status.fault() == null ? "" : status.fault());
        return fields;
    }

    private static Map<String, Object> keyspace(KvStore.Counts counts) {
        return counts.keys() == 0
                ? Map.of()
                : Map.of(
                        "db0",
                        "keys="
                                + counts.keys()
                                + ",expires="
                                + counts.volatileKeys()
                                + ",avg_ttl=0");
    }
}
