package dev.lockstep.raft.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.message.RequestVote;
import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.HardState;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.PeerBoots;
import dev.lockstep.raft.spi.Peers;
import dev.lockstep.raft.spi.ReplicaWrite;
import dev.lockstep.raft.spi.SnapshotStore;
import dev.lockstep.raft.spi.Storage;
import dev.lockstep.raft.spi.Transport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.platform.engine.DiscoverySelector;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

/** Each defect in a plug-in fails a contract test, with a message that states the rule. */
@Tag("slow")
@Isolated
class BrokenPluginsTest {
    enum Defect {
        NO_FSYNC(
                StorageContract.Durability.class,
                "syncedVotesSurvive",
                "a synced vote must survive"),
        RETRIES_FSYNC(StorageContract.Durability.class, "failedSyncIsFinal", "never retried"),
        FORGETS_VOTE(
                StorageContract.Log.class,
                "everyPartOfAWriteIsRecovered",
                "must report what append accepted"),
        IGNORES_READ_LIMIT(StorageContract.Log.class, "readObeysItsLimits", "within maxBytes"),
        IGNORES_OWNER(
                StorageContract.Identity.class,
                "openRejectsAnotherClusterOrNode",
                "must reject another cluster's"),
        TRUSTS_DOWNLOADS(
                StorageContract.Snapshots.class,
                "corruptDownloadIsRejected",
                "does not match its ID"),
        DUPLICATES(null, "messagesArriveAtMostOnceAndInLaneOrder", "at most once"),
        REORDERS(null, "severalThreadsSendAndFlush", "must stay in order"),
        RESENDS(null, "restartedPeerIsReconnectedWithoutDuplicates", "at most once"),
        DROPS_A_FIELD(null, "everyMessageTypeArrivesUnchanged", "must arrive unchanged"),
        DENIES_SENDING(null, "everyBatchEnds", "false only if"),
        IGNORES_CLUSTER(null, "foreignClusterIsRefused", "another cluster must be refused"),
        SKIPS_BOOT_CHECK(null, "rejectedBootDeliversNothing", "must pass Receiver.peerBoots"),
        SHARES_ONE_QUEUE(null, "bulkDataDoesNotCrowdOutVotes", "rejection of control messages"),
        STAYS_OPEN(null, "closeWaitsForTheReceiver", "close must wait");

        final Class<?> storageCases;
        final String test;
        final String rule;

        Defect(Class<?> storageCases, String test, String rule) {
            this.storageCases = storageCases;
            this.test = test;
            this.rule = rule;
        }
    }

    private static final List<Transport> OPENED = new ArrayList<>();
    private static volatile Defect defect;

    @ParameterizedTest
    @EnumSource
    void defectIsReported(Defect chosen) {
        defect = chosen;
        DiscoverySelector test =
                chosen.storageCases == null
                        ? DiscoverySelectors.selectMethod(TransportFixture.class, chosen.test)
                        : DiscoverySelectors.selectNestedMethod(
                                List.of(StorageFixture.class), chosen.storageCases, chosen.test);
        SummaryGeneratingListener listener = new SummaryGeneratingListener();
        LauncherFactory.create()
                .execute(
                        LauncherDiscoveryRequestBuilder.request().selectors(test).build(),
                        listener);
        assertThat(listener.getSummary().getFailures()).hasSize(1);
        assertThat(listener.getSummary().getFailures().get(0).getException())
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining(chosen.rule);
    }

    @AfterEach
    void closeTransports() {
        OPENED.forEach(Transport::close);
        OPENED.clear();
    }

    static class StorageFixture extends PowerLossContractTest {
        private boolean inSync;

        @Override
        protected Storage storage(Path directory) {
            Storage real = super.storage(directory);
            return (cluster, node) ->
                    Intercept.around(
                            LogStore.class,
                            real.open(
                                    defect == Defect.IGNORES_OWNER ? Samples.CLUSTER : cluster,
                                    node),
                            this::onStore);
        }

        private Object onStore(String method, Object[] args, Callable<Object> proceed)
                throws Exception {
            inSync = method.equals("sync");
            if (defect == Defect.IGNORES_READ_LIMIT && method.equals("read")) {
                args[2] = 1 << 20;
            } else if (defect == Defect.FORGETS_VOTE && method.equals("append")) {
                ReplicaWrite write = (ReplicaWrite) args[0];
                args[0] =
                        new ReplicaWrite(
                                write.group(),
                                write.founding(),
                                new HardState(write.hardState().term(), null),
                                0,
                                write.entries());
            } else if (defect == Defect.TRUSTS_DOWNLOADS && method.equals("snapshots")) {
                return Intercept.around(
                        SnapshotStore.class,
                        (SnapshotStore) proceed.call(),
                        (name, unused, real) ->
                                name.equals("prove") ? Samples.meta(1, 9) : real.call());
            }
            try {
                return proceed.call();
            } finally {
                inSync = false;
            }
        }

        @Override
        synchronized Object onDisk(String method, Object[] args, Callable<Object> proceed)
                throws Exception {
            if (defect == Defect.NO_FSYNC && inSync && method.equals("sync")) {
                return null;
            }
            try {
                return super.onDisk(method, args, proceed);
            } catch (IOException e) {
                if (defect == Defect.RETRIES_FSYNC && method.equals("sync")) {
                    return proceed.call();
                }
                throw e;
            }
        }
    }

    static class TransportFixture extends PlaintextContractTest {
        @Override
        protected Transport transport(ClusterId cluster, NodeId node) {
            Transport real = super.transport(cluster, node);
            OPENED.add(real);
            return new BrokenTransport(real);
        }
    }

    private static final class BrokenTransport implements Transport {
        private final Transport real;
        private final AtomicReference<Envelope> held = new AtomicReference<>();
        private final AtomicInteger queued = new AtomicInteger();

        BrokenTransport(Transport real) {
            this.real = real;
        }

        @Override
        public void start(HostIdentity identity, Peers peers, Receiver receiver)
                throws IOException {
            Intercept events =
                    (method, args, proceed) -> {
                        if (defect == Defect.RESENDS
                                && method.equals("connected")
                                && held.get() != null) {
                            real.send((NodeId) args[0], held.get());
                        }
                        return defect == Defect.SKIPS_BOOT_CHECK && method.equals("peerBoots")
                                ? PeerBoots.NONE
                                : proceed.call();
                    };
            real.start(
                    defect == Defect.IGNORES_CLUSTER
                            ? Samples.identity(Samples.CLUSTER, identity.node())
                            : identity,
                    peers,
                    Intercept.around(Receiver.class, receiver, events));
        }

        @Override
        public boolean send(NodeId to, Envelope envelope) {
            return switch (defect) {
                case DUPLICATES -> {
                    real.send(to, envelope);
                    yield real.send(to, envelope);
                }
                case REORDERS -> {
                    Envelope earlier = held.getAndUpdate(old -> old == null ? envelope : null);
                    yield earlier == null || (real.send(to, envelope) && real.send(to, earlier));
                }
                case RESENDS -> {
                    held.compareAndSet(null, envelope);
                    yield real.send(to, envelope);
                }
                case DROPS_A_FIELD ->
                        real.send(
                                to,
                                envelope.message() instanceof RequestVote vote
                                        ? new Envelope(
                                                envelope.group(),
                                                envelope.from(),
                                                new RequestVote(vote.term(), vote.last(), false))
                                        : envelope);
                case DENIES_SENDING -> !real.send(to, envelope);
                case SHARES_ONE_QUEUE -> queued.incrementAndGet() < 100 && real.send(to, envelope);
                default -> real.send(to, envelope);
            };
        }

        @Override
        public EventLoop loop() {
            return real.loop();
        }

        @Override
        public void flush() {
            queued.set(0);
            real.flush();
        }

        @Override
        public void close() {
            if (defect != Defect.STAYS_OPEN) {
                real.close();
            }
        }
    }
}
