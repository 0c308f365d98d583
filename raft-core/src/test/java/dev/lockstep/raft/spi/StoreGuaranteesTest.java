package dev.lockstep.raft.spi;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.model.WrittenLog;
import java.io.InputStream;
import java.lang.invoke.MethodHandles;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StoreGuaranteesTest {
    /** Returns a store that inherits some defaults, and fails the test if it is written to. */
    private static LogStore inheriting(String... methods) {
        InvocationHandler handler =
                (self, method, args) -> {
                    if (List.of(methods).contains(method.getName())) {
                        return InvocationHandler.invokeDefault(self, method, args);
                    }
                    return switch (method.getName()) {
                        case "peerBoots" -> (PeerBoots) (peer, callback) -> callback.accept(null);
                        case "recordedDifference" -> OptionalLong.of(0);
                        case "recordedFault" -> throw new IllegalArgumentException("unknown group");
                        default -> throw new UnknownError(method.getName());
                    };
                };
        return (LogStore)
                Proxy.newProxyInstance(
                        LogStore.class.getClassLoader(), new Class<?>[] {LogStore.class}, handler);
    }

    @Test
    void storeWithItsOwnMethodsLacksNothing() {
        assertThat(StoreGuarantees.missingFrom(inheriting())).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"peerBoots", "recordedFault", "recordedDifference"})
    void defaultIsFoundBehindAProxy(String method) {
        assertThat(StoreGuarantees.missingFrom(inheriting(method)))
                .singleElement()
                .asString()
                .contains(method);
    }

    @Test
    void groupWithTheNameOfTheProbeGetsNoMarker() {
        LogStore store = inheriting("recordedFault", "recordedDifference");

        assertThat(store.recordedFault(GroupId.of("lockstep.probe"))).isNull();
        assertThat(store.recordedDifference(GroupId.of("lockstep.probe"))).isEmpty();
    }

    static final class WithMetrics implements LogStore {
        interface Registry {}

        public void bindTo(Registry registry) {}

        @Override
        public HostIdentity identity() {
            throw new UnsupportedOperationException();
        }

        @Override
        public RecoveredReplica replica(GroupId group, boolean asWitness) {
            throw new UnsupportedOperationException();
        }

        @Override
        public List<StoredReplica> replicas() {
            return List.of();
        }

        @Override
        public void remove(GroupId group) {}

        @Override
        public void append(ReplicaWrite write) {}

        @Override
        public void sync() {}

        @Override
        public List<Entry> read(GroupId group, long from, int maxBytes) {
            return List.of();
        }

        @Override
        public WrittenLog written(GroupId group) {
            throw new UnsupportedOperationException();
        }

        @Override
        public SnapshotStore snapshots() {
            throw new UnsupportedOperationException();
        }

        @Override
        public void close() {}
    }

    @Test
    void storeWhoseOptionalLibraryIsAbsentIsExamined() throws Exception {
        byte[] renamed; // so that its Registry does not exist
        try (InputStream in =
                getClass().getResourceAsStream("StoreGuaranteesTest$WithMetrics.class")) {
            String original = new String(in.readAllBytes(), ISO_8859_1);
            renamed = original.replace("WithMetrics", "LackMetrics").getBytes(ISO_8859_1);
        }
        Class<?> type = MethodHandles.lookup().defineClass(renamed);
        assertThatThrownBy(type::getMethods).isInstanceOf(NoClassDefFoundError.class);

        assertThat(
                        StoreGuarantees.missingFrom(
                                (LogStore) type.getDeclaredConstructor().newInstance()))
                .isEqualTo(StoreGuarantees.missingFrom(new WithMetrics()))
                .hasSize(3);
    }

    /** A new default that costs safety belongs in StoreGuarantees, and any other in this list. */
    @Test
    void everyDefaultIsClassified() {
        String safety = "peerBoots recordFault recordedFault recordDifference recordedDifference";
        String others =
                """
                makeReplicas replica holds prefetch sync bytesPerSync isCopy crowding diskFull
                lookForRoom isFull limitBytes usedBytes isFreeing volumes recordCapabilities
                recordedCapabilities suspend interrupted keepDiverged openDiverged writesConcurrently
                usableBytes bytesPerSecond throttle connectUnlisted maxMessageBytes
                certificateChain trustedAuthorities findings recordHash recordedHash
                """;

        assertThat(
                        Stream.of(
                                        Storage.class,
                                        LogStore.class,
                                        SnapshotStore.class,
                                        Transport.class)
                                .flatMap(type -> Stream.of(type.getMethods()))
                                .filter(Method::isDefault)
                                .map(Method::getName))
                .containsOnly((safety + " " + others).split("\\s+"));
    }
}
