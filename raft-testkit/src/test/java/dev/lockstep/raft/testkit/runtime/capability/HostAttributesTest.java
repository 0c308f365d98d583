package dev.lockstep.raft.testkit.runtime.capability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.Peers;
import dev.lockstep.raft.spi.Transport;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.engine.MachineClock;
import dev.lockstep.raft.testkit.engine.SimulatedProcess;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.engine.disk.SimulatedDisk;
import dev.lockstep.raft.testkit.engine.net.MessageCodec;
import dev.lockstep.raft.testkit.engine.net.SimulatedNetwork;
import dev.lockstep.raft.testkit.sim.SchedulingDelays;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class HostAttributesTest {
    private static final List<NodeId> NODES =
            List.of(NodeId.of("n1"), NodeId.of("n2"), NodeId.of("n3"));
    private static final NodeId N1 = NODES.get(0);
    private static final NodeId N2 = NODES.get(1);

    private final VirtualTime time = new VirtualTime(1);
    private final SimulatedNetwork network = new SimulatedNetwork(time, MessageCodec.BY_REFERENCE);
    private final SplittableRandom random = new SplittableRandom(1);
    private final Map<NodeId, RaftHost> hosts = new TreeMap<>();
    private final Map<NodeId, SimulatedProcess> processes = new TreeMap<>();
    private final Map<NodeId, SimulatedDisk> disks = new TreeMap<>();
    private final Map<NodeId, Transport> carriers = new TreeMap<>();
    private final Set<NodeId> outdated = new HashSet<>();
    private int boots;
    private int sent;

    /** Loses messages, and delays others beyond later ones and beyond restarts. */
    private final class UnreliableTransport implements Transport {
        private final NodeId node;

        UnreliableTransport(NodeId node) {
            this.node = node;
        }

        @Override
        public void start(HostIdentity identity, Peers peers, Receiver receiver)
                throws IOException {
            carriers.get(node).start(identity, peers, receiver);
        }

        @Override
        public EventLoop loop() {
            return carriers.get(node).loop();
        }

        @Override
        public boolean send(NodeId to, Envelope envelope) {
            sent += outdated.contains(node) ? 0 : 1;
            if (!outdated.contains(node) && !outdated.contains(to) && random.nextInt(3) > 0) {
                time.after(
                        random.nextLong(2_000_000_000L),
                        "delay",
                        () -> {
                            carriers.get(node).send(to, envelope);
                            carriers.get(node).flush();
                        });
            }
            return true;
        }

        @Override
        public void flush() {}

        @Override
        public void close() {
            carriers.get(node).close();
        }
    }

    private void restart(NodeId node, String address) throws IOException {
        SimulatedDisk disk = disks.computeIfAbsent(node, id -> new SimulatedDisk(time, id.value()));
        if (processes.containsKey(node)) {
            processes.get(node).kill();
            disk.losePower();
        }
        MachineClock clock = MachineClock.exact(time);
        SimulatedProcess process =
                new SimulatedProcess(time, clock, SchedulingDelays.CALM, node.value(), boots++);
        processes.put(node, process);
        carriers.put(node, network.transport(node, process, true));
        hosts.put(
                node,
                RaftHost.builder()
                        .cluster("test")
                        .node(node.value())
                        .peers(
                                NODES.stream()
                                        .map(id -> new PeerAddress(id, id.value(), 1))
                                        .toList())
                        .storage(
                                FileStorage.on(disk.mount(), time.random().fork("boot " + boots))
                                        .withSegmentBytes(64 << 10))
                        .transport(new UnreliableTransport(node))
                        .workers(process)
                        .clock(clock)
                        .seed(1)
                        .coreThreads(2)
                        .applyThreads(1)
                        .advertise("address", address)
                        .start());
    }

    private int messagesDuring(Duration duration) {
        int before = sent;
        time.runFor(duration.toNanos());
        return sent - before;
    }

    @Test
    void attributesConvergeDespiteLossReorderingAndRestarts() throws IOException {
        for (NodeId node : NODES) {
            restart(node, "");
        }
        messagesDuring(Duration.ofMinutes(2));
        assertThat(messagesDuring(Duration.ofMinutes(1))).isZero();
        for (int round = 0; round < 40; round++) {
            for (int step = 0; step < 6; step++) {
                NodeId node = NODES.get(random.nextInt(NODES.size()));
                String value = random.nextInt(3) == 0 ? "" : round + "." + step;
                switch (random.nextInt(5)) {
                    case 0 -> restart(node, value);
                    case 1 -> network.disconnect(N1, N2, "test");
                    default -> hosts.get(node).advertise("address", value);
                }
                messagesDuring(Duration.ofMillis(random.nextInt(1500)));
            }
            messagesDuring(Duration.ofMinutes(2));
            for (RaftHost host : hosts.values()) {
                hosts.forEach(
                        (node, owner) ->
                                assertThat(host.attributes(node))
                                        .isEqualTo(owner.attributes(node)));
            }
            assertThat(messagesDuring(Duration.ofMinutes(2))).isZero();
        }
    }

    @Test
    void hostThatRestartsOnAnOlderVersionHasNoAttributes() throws IOException {
        restart(N1, "one");
        restart(N2, "two");
        messagesDuring(Duration.ofMinutes(1));
        assertThat(hosts.get(N1).attributes(N2)).isEqualTo(Map.of("address", "two"));
        outdated.add(N2);
        restart(N2, "");
        messagesDuring(Duration.ofMinutes(10));
        assertThat(hosts.get(N1).attributes(N2)).isEmpty();
        assertThat(messagesDuring(Duration.ofMinutes(10))).isBetween(9, 10);
    }

    @Test
    void attributesBeyondTheLimitsAreRejected() throws IOException {
        restart(N1, "");
        RaftHost host = hosts.get(N1);
        assertThatThrownBy(() -> host.advertise("", "x")).hasMessageContaining("needs a key");
        assertThatThrownBy(() -> host.advertise("k", "é".repeat(1024)))
                .hasMessageContaining("1 of 2049");
        for (int i = 0; i < 32; i++) {
            host.advertise("k" + i, "x");
        }
        assertThatThrownBy(() -> host.advertise("more", "x")).hasMessageContaining("not 33");
        assertThat(host.attributes(N1)).hasSize(32);
    }

    @Test
    @Tag("slow")
    void hostsAddedLaterExchangeAttributesOverTcp() {
        try (RaftCluster cluster = RaftCluster.real(2)) {
            List<String> nodes = new ArrayList<>(cluster.nodes());
            nodes.forEach(node -> cluster.host(node).advertise("name", node));
            for (int i = 0; i < 2; i++) {
                String added = cluster.add();
                cluster.host(added).advertise("name", added);
                nodes.add(added);
            }
            for (String node : nodes) {
                for (String peer : nodes) {
                    cluster.waitUntil(
                            node + " knows " + peer,
                            () ->
                                    cluster.host(node)
                                            .attributes(NodeId.of(peer))
                                            .containsValue(peer));
                }
            }
            cluster.kill("n2");
            cluster.start("n2");
            cluster.waitUntil(
                    "n1 forgets n2's attributes",
                    () -> cluster.host("n1").attributes(N2).isEmpty());
            cluster.waitUntil(
                    "n2 knows n1 again",
                    () -> cluster.host("n2").attributes(N1).containsValue("n1"));
        }
    }
}
