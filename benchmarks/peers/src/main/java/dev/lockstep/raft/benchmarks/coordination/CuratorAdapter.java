package dev.lockstep.raft.benchmarks.coordination;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.ExponentialBackoffRetry;
import org.apache.zookeeper.AddWatchMode;
import org.apache.zookeeper.Version;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.client.FourLetterWordMain;
import org.apache.zookeeper.server.ServerMetrics;
import org.apache.zookeeper.server.embedded.ZooKeeperServerEmbedded;

/** Curator on ZooKeeper, with the timing of ZooKeeper's sample configuration. */
final class CuratorAdapter implements Adapter {
    @Override
    public String description() {
        return "InterProcessMutex and a persistent watch, on ZooKeeper " + Version.getVersion();
    }

    @Override
    public String durability() {
        return "synced to disk on a majority before the acknowledgement (forceSync=yes)";
    }

    @Override
    public Server serve(int index, List<Ports> servers, Path directory) throws Exception {
        Files.createDirectories(directory);
        Files.writeString(directory.resolve("myid"), Integer.toString(index + 1));
        Properties config = new Properties();
        config.setProperty("dataDir", directory.toString());
        config.setProperty("tickTime", "2000");
        config.setProperty("initLimit", "10");
        config.setProperty("syncLimit", "5");
        config.setProperty("forceSync", "yes");
        config.setProperty("maxClientCnxns", "0"); // the default admits 60 from one address
        config.setProperty("admin.enableServer", "false");
        config.setProperty("clientPortAddress", LOOPBACK);
        config.setProperty("clientPort", Integer.toString(servers.get(index).client()));
        for (int i = 0; i < servers.size(); i++) {
            Ports server = servers.get(i);
            config.setProperty("server." + (i + 1), server.peerAddress() + ":" + server.election());
        }
        ZooKeeperServerEmbedded.builder().baseDir(directory).configuration(config).build().start();
        while (!status(servers.get(index)).contains("Mode: ")) {
            Thread.sleep(100);
        }
        Ports own = servers.get(index);
        return new Server(
                () -> connectTo(own),
                () -> leader(servers).equals(own),
                CuratorAdapter::syncs,
                Map.of());
    }

    private static long syncs() {
        Map<String, Object> metrics = new HashMap<>();
        ServerMetrics.getMetrics().getMetricsProvider().dump(metrics::put);
        return (Long) Objects.requireNonNull(metrics.get("cnt_fsynctime"));
    }

    @Override
    public Client connect(List<Ports> servers) throws Exception {
        return connectTo(leader(servers));
    }

    private static Client connectTo(Ports server) throws InterruptedException {
        CuratorFramework curator =
                CuratorFrameworkFactory.builder()
                        .connectString(server.clientAddress())
                        .ensembleTracker(false)
                        .retryPolicy(new ExponentialBackoffRetry(100, 3))
                        .build();
        curator.start();
        curator.blockUntilConnected();
        return new Client() {
            @Override
            public Mutex mutex(String name) {
                InterProcessMutex mutex = new InterProcessMutex(curator, "/" + name);
                return new Mutex(mutex::acquire, mutex::release);
            }

            @Override
            public void put(String key, String value) throws Exception {
                curator.setData().forPath("/" + key, value.getBytes(StandardCharsets.UTF_8));
            }

            @Override
            public void watch(String key, Runnable listener) throws Exception {
                Watcher watcher =
                        event -> {
                            if (event.getType() == Watcher.Event.EventType.NodeDataChanged) {
                                listener.run();
                            }
                        };
                curator.create().forPath("/" + key);
                curator.watchers()
                        .add()
                        .withMode(AddWatchMode.PERSISTENT)
                        .usingWatcher(watcher)
                        .forPath("/" + key);
            }
        };
    }

    /** The other systems' clients reach the leader directly; a follower would add a hop. */
    private static Ports leader(List<Ports> servers) throws Exception {
        for (Ports server : servers) {
            if (status(server).contains("Mode: leader")) {
                return server;
            }
        }
        throw new IllegalStateException("ZooKeeper has no leader");
    }

    private static String status(Ports server) throws Exception {
        return FourLetterWordMain.send4LetterWord(LOOPBACK, server.client(), "srvr");
    }
}
