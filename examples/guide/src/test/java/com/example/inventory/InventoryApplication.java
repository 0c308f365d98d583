package com.example.inventory;

import dev.lockstep.raft.harness.cluster.Application;
import dev.lockstep.raft.harness.cluster.NodeConfig;
import dev.lockstep.raft.harness.cluster.Version;
import dev.lockstep.raft.harness.history.Response;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

final class InventoryApplication implements Application {
    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    @Override
    public List<String> launcher(Version version) {
        String java = System.getProperty("java.home") + "/bin/java";
        String classPath = System.getProperty("java.class.path");
        return List.of(java, "-Xmx128m", "-cp", classPath, Server.class.getName());
    }

    @Override
    public List<String> arguments(NodeConfig node) {
        return List.of(Integer.toString(node.clientPort()));
    }

    @Override
    public Map<String, String> environment(NodeConfig node) { // overrides lockstep.properties
        return Map.of(
                "LOCKSTEP_NODE", node.name(),
                "LOCKSTEP_PEERS", node.peerList(),
                "LOCKSTEP_STORAGE_DIRECTORY", node.dataDirectory().toString());
    }

    @Override
    public boolean isReady(InetSocketAddress node) throws IOException {
        return new InventoryClient(node, TIMEOUT).send("GET", "/apple", "").isOk();
    }

    @Override
    public OptionalLong leaderTerm(InetSocketAddress node) throws IOException {
        Response term = new InventoryClient(node, TIMEOUT).send("GET", "/raft/leader", "");
        return term.isOk() ? OptionalLong.of(Long.parseLong(term.value())) : OptionalLong.empty();
    }
}
