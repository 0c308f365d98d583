package dev.lockstep.raft.benchmarks.coordination;

import com.hazelcast.client.HazelcastClient;
import com.hazelcast.client.config.ClientConfig;
import com.hazelcast.config.Config;
import com.hazelcast.config.NetworkConfig;
import com.hazelcast.core.Hazelcast;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.cp.internal.RaftService;
import com.hazelcast.cp.lock.FencedLock;
import com.hazelcast.instance.BuildInfoProvider;
import com.hazelcast.instance.impl.HazelcastInstanceProxy;
import com.hazelcast.map.IMap;
import com.hazelcast.map.listener.EntryUpdatedListener;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Hazelcast's CP subsystem. Discovery and usage reports are off, so it uses only loopback. */
final class HazelcastAdapter implements Adapter {
    private static final String CLUSTER = "benchmark";
    private static final Map<String, String> PROPERTIES =
            Map.of(
                    "hazelcast.phone.home.enabled", "false",
                    "hazelcast.discovery.enabled", "false",
                    "hazelcast.socket.bind.any", "false",
                    "hazelcast.shutdownhook.enabled", "false",
                    "hazelcast.wait.seconds.before.join", "0",
                    "hazelcast.logging.type", "slf4j");

    @Override
    public String description() {
        return "CP FencedLock and an IMap listener, on Hazelcast "
                + BuildInfoProvider.getBuildInfo().getVersion();
    }

    @Override
    public String durability() {
        return "memory only; locks on a majority, the map with one backup and no consensus";
    }

    @Override
    public Server serve(int index, List<Ports> servers, Path directory)
            throws InterruptedException {
        Config config = new Config().setClusterName(CLUSTER);
        PROPERTIES.forEach(config::setProperty);
        // Hazelcast would move a CP leader after 60 s, which fails a cell that runs on a member.
        config.setProperty("hazelcast.raft.leadership.rebalance.period", "" + Integer.MAX_VALUE);
        config.getCPSubsystemConfig().setCPMemberCount(servers.size()).setGroupSize(servers.size());
        NetworkConfig network = config.getNetworkConfig();
        network.setPort(servers.get(index).peer()).setPortAutoIncrement(false);
        network.getInterfaces().setEnabled(true).addInterface(LOOPBACK);
        network.getJoin().getAutoDetectionConfig().setEnabled(false);
        network.getJoin().getMulticastConfig().setEnabled(false);
        network.getJoin().getTcpIpConfig().setEnabled(true).setMembers(addresses(servers));
        HazelcastInstance member = Hazelcast.newHazelcastInstance(config);
        var cp = member.getCPSubsystem();
        if (!cp.getCPSubsystemManagementService()
                .awaitUntilDiscoveryCompleted(1, TimeUnit.MINUTES)) {
            throw new IllegalStateException("the CP subsystem did not form within a minute");
        }
        return new Server(() -> clientOf(member), () -> leads(member), () -> 0, Map.of());
    }

    /** No public method tells the leader of a CP group. */
    private static boolean leads(HazelcastInstance member) {
        FencedLock any = member.getCPSubsystem().getLock("any");
        boolean unused = any.isLocked(); // waits for the group's first election
        RaftService raft =
                ((HazelcastInstanceProxy) member)
                        .getOriginal()
                        .node
                        .getNodeEngine()
                        .getService(RaftService.SERVICE_NAME);
        return raft.getLeadedGroups().contains(any.getGroupId());
    }

    @Override
    public Client connect(List<Ports> servers) {
        ClientConfig config = new ClientConfig().setClusterName(CLUSTER);
        PROPERTIES.forEach(config::setProperty);
        config.getMetricsConfig().setEnabled(false); // idle clients would collect and send them
        config.getNetworkConfig().getAutoDetectionConfig().setEnabled(false);
        config.getNetworkConfig().getCloudConfig().setEnabled(false);
        config.getNetworkConfig().setAddresses(addresses(servers));
        return clientOf(HazelcastClient.newHazelcastClient(config));
    }

    private static Client clientOf(HazelcastInstance client) {
        IMap<String, String> map = client.getMap("benchmark");
        return new Client() {
            @Override
            public Mutex mutex(String name) {
                return Mutex.of(client.getCPSubsystem().getLock(name));
            }

            @Override
            public void put(String key, String value) {
                map.set(key, value);
            }

            @Override
            public void watch(String key, Runnable listener) {
                EntryUpdatedListener<String, String> updates = event -> listener.run();
                map.set(key, "");
                map.addEntryListener(updates, key, true);
            }
        };
    }

    private static List<String> addresses(List<Ports> servers) {
        return servers.stream().map(Ports::peerAddress).toList();
    }
}
