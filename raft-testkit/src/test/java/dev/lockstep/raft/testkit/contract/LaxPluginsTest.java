package dev.lockstep.raft.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.PeerBoots;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.SnapshotStore;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.spi.Storage;
import dev.lockstep.raft.spi.Transport;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.testkit.cluster.HeldPorts;
import dev.lockstep.raft.transport.netty.NettyTransport;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Hosts on plug-ins that do less than the built-in ones. */
@Tag("slow")
class LaxPluginsTest {
    private static final Intercept UNCHANGED = (name, args, proceed) -> proceed.call();

    @TempDir Path root;
    private final HeldPorts ports = new HeldPorts();
    private final List<String> peers = new ArrayList<>();

    private static final class Counter implements StateMachine {
        volatile long count;

        @Override
        public Payload apply(Command command) {
            long next = count + 1;
            count = next;
            return Payload.of(next);
        }

        @Override
        public Payload query(Payload query) {
            return Payload.of(count);
        }

        @Override
        public SnapshotSource snapshot() {
            long copy = count;
            return out -> out.writeLong(copy);
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            count = in.readLong();
        }
    }

    private void reserve(String... nodes) throws IOException {
        for (String node : nodes) {
            peers.add(ports.next(node));
        }
        ports.letHostsListen();
    }

    @AfterEach
    void releasePorts() throws IOException {
        ports.close();
    }

    private RaftHost start(String node, Intercept store, Intercept transport) throws IOException {
        Storage files = FileStorage.in(root.resolve(node)).withSegmentBytes(1 << 20);
        return RaftHost.builder()
                .cluster("shop")
                .node(node)
                .peers(peers.toArray(String[]::new))
                .storage(
                        (cluster, id) ->
                                Intercept.around(LogStore.class, files.open(cluster, id), store))
                .transport(Intercept.around(Transport.class, NettyTransport.plaintext(), transport))
                .start();
    }

    private void writeTenCommands(boolean takesSnapshot) throws IOException {
        reserve("n1");
        try (RaftHost host = start("n1", UNCHANGED, UNCHANGED)) {
            RaftGroup group = host.open("g", new Counter());
            for (int i = 0; i < 10; i++) {
                group.propose(Payload.EMPTY).join();
            }
            if (takesSnapshot) {
                group.snapshot().join();
            }
        }
    }

    /** Entry 1 has no command. */
    @ParameterizedTest
    @ValueSource(longs = {2, 6, 11})
    void entriesAfterALostRowAreNotApplied(long lost) throws IOException {
        writeTenCommands(false);
        Intercept scan =
                (name, args, proceed) ->
                        name.equals("read")
                                ? ((List<?>) proceed.call())
                                        .stream()
                                                .filter(row -> ((Entry) row).index() != lost)
                                                .toList()
                                : proceed.call();
        Counter counter = new Counter();

        try (RaftHost host = start("n1", scan, UNCHANGED)) {
            RaftGroup group = host.open("g", counter);
            Fault fault =
                    await().atMost(Duration.ofMinutes(1))
                            .until(() -> group.status().fault(), Objects::nonNull);

            assertThat(fault.code()).isEqualTo(Fault.Code.LOG_CORRUPT);
            assertThat(fault.message()).contains("the log store", "has lost entry " + lost);
        }
        assertThat(counter.count).isLessThanOrEqualTo(lost - 2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void largestOfTheSnapshotsAtOnePositionIsUsed(boolean isListedFirst) throws IOException {
        writeTenCommands(true);
        Intercept listsBoth =
                (name, args, proceed) -> {
                    Object result = proceed.call();
                    if (!name.equals("list")) {
                        return result;
                    }
                    SnapshotId full = (SnapshotId) ((List<?>) result).get(0);
                    SnapshotId small = new SnapshotId(full.position(), full.bytes() - 1, 0);
                    return isListedFirst ? List.of(full, small) : List.of(small, full);
                };
        Intercept store =
                (name, args, proceed) ->
                        name.equals("snapshots")
                                ? Intercept.around(
                                        SnapshotStore.class,
                                        (SnapshotStore) proceed.call(),
                                        listsBoth)
                                : proceed.call();

        try (RaftHost host = start("n1", store, UNCHANGED)) {
            assertThat(host.open("g", new Counter()).read(Payload.EMPTY).join().asLong())
                    .isEqualTo(10);
        }
    }

    @Test
    void onlyATransportWithoutTheBootCheckIsRefused() throws IOException {
        reserve("n1", "n2");
        Intercept hidesCheck =
                (name, args, proceed) -> name.equals("peerBoots") ? PeerBoots.NONE : proceed.call();
        Intercept transport =
                (name, args, proceed) -> {
                    if (name.equals("start")) {
                        args[2] =
                                Intercept.around(
                                        Transport.Receiver.class,
                                        (Transport.Receiver) args[2],
                                        hidesCheck);
                    }
                    return proceed.call();
                };

        try (RaftHost lax = start("n1", UNCHANGED, transport);
                RaftHost strict = start("n2", UNCHANGED, UNCHANGED)) {
            List<RaftGroup> groups =
                    Stream.of(lax, strict).map(host -> host.open("g", new Counter())).toList();

            await().atMost(Duration.ofMinutes(1))
                    .until(() -> lax.findings().toString().contains("Receiver.peerBoots"));
            assertThat(groups).allMatch(group -> group.history().isEmpty());
            assertThat(strict.findings().toString()).doesNotContain("Receiver.peerBoots");
        }
    }

    @Test
    void recordsAreReadOnTheLogThread() throws IOException {
        reserve("n1");
        Set<Thread> callers = ConcurrentHashMap.newKeySet();
        Intercept watched =
                (name, args, proceed) -> {
                    if (name.matches("append|recordedFault|recordedDifference")) {
                        callers.add(Thread.currentThread());
                    }
                    return proceed.call();
                };

        try (RaftHost host = start("n1", watched, UNCHANGED)) {
            host.open("g", new Counter()).propose(Payload.EMPTY).join();
        }

        assertThat(callers).hasSize(1);
    }
}
