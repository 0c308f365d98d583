package dev.lockstep.raft.testkit.runtime.apply;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.Note;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.runtime.SimulatedHosts;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Deploys and rollbacks of a release that computes another hash for the same state. */
class StateHashVersionTest {
    private static final Release OLD = new Release(0, 0, 1, true);
    private static final Release UNVERSIONED = new Release(7, 0, 1, true);
    private static final Release VERSIONED = new Release(7, 1, 1, true);
    private static final Release UNCOMPARED = new Release(7, 0, 1, false);

    private final SimulatedHosts hosts = new SimulatedHosts();
    private final Map<String, Store> stores = new HashMap<>();
    private RaftOptions options = RaftOptions.defaults();
    private List<String> full = SimulatedHosts.NODES;
    private boolean isDurable;
    private long writes;

    private record Release(long hashOffset, int hashVersion, long step, boolean comparesOnOpen) {}

    private static final class Store {
        final Map<Long, Note> notes = new TreeMap<>();
        long count;
    }

    private static class Counter implements StateMachine {
        private final Release release;
        long count;

        Counter(Release release) {
            this.release = release;
        }

        @Override
        public Payload apply(Command command) {
            count += release.step();
            return Payload.EMPTY;
        }

        @Override
        public Payload query(Payload query) {
            return Payload.of(count);
        }

        @Override
        public OptionalLong stateHash() {
            return OptionalLong.of(count + release.hashOffset());
        }

        @Override
        public OptionalLong stateHashVersion() {
            return OptionalLong.of(release.hashVersion());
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

    private static final class DurableCounter extends Counter implements DurableStateMachine {
        private final Store store;

        DurableCounter(Release release, Store store) {
            super(release);
            this.store = store;
        }

        @Override
        public List<Note> open() {
            count = store.count;
            return List.copyOf(store.notes.values());
        }

        @Override
        public boolean hasExistingData() {
            return false;
        }

        @Override
        public void commit(List<Note> notes) {
            notes.forEach(note -> store.notes.put(note.key(), note));
            store.count = count;
        }

        @Override
        public void sync() {}

        @Override
        public void clear() {
            count = 0;
            store.count = 0;
            store.notes.clear();
        }
    }

    private void start(boolean durable, boolean hasWitness, Release release) {
        isDurable = durable;
        if (hasWitness) {
            full = List.of("n1", "n2");
            hosts.start("n3", null, host -> host.options(options));
        }
        full.forEach(node -> open(node, release));
        hosts.pass(4_000);
        write();
    }

    private void open(String node, Release release) {
        Store store = stores.computeIfAbsent(node, unused -> new Store());
        RaftOptions own = options.with().compareStateOnOpen(release.comparesOnOpen()).build();
        hosts.start(
                node,
                isDurable ? new DurableCounter(release, store) : new Counter(release),
                host -> host.options(own));
    }

    private void write() {
        for (int i = 0; i < 6; i++, writes++) {
            hosts.await(hosts.on("n2").propose(Payload.EMPTY));
        }
        hosts.pass(300);
    }

    private boolean isReadyWith(String node, Release release) {
        open(node, release);
        hosts.pass(6_000);
        return hosts.host(node).health().isReady();
    }

    private void rollTo(Release release) {
        for (String node : full) {
            assertThat(isReadyWith(node, release)).as("%s with %s", node, release).isTrue();
            write();
            assertThat(hosts.halted()).isEmpty();
        }
        for (String node : full) {
            assertThat(hosts.await(hosts.on(node).read(Payload.EMPTY)).asLong()).isEqualTo(writes);
            assertThat(hosts.host(node).findings())
                    .noneMatch(finding -> "STATES_DIFFER".equals(finding.code()));
        }
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void releaseWithANewHashVersionIsDeployedAndRolledBack(boolean durable, boolean hasWitness) {
        options = options.with().compareStateEvery(5).build();
        start(durable, hasWitness, OLD);
        rollTo(VERSIONED);
        rollTo(OLD);
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void releaseThatIsNotComparedOnOpenIsDeployedAndRolledBack(boolean durable, boolean witness) {
        start(durable, witness, OLD);
        assertThat(isReadyWith("n1", OLD)).as("leaves a comparison to replay").isTrue();
        rollTo(UNCOMPARED);
        rollTo(OLD);
    }

    @Test
    void replicaThatIsNotComparedOnOpenIsStillComparedByIndex() {
        options = options.with().compareStateEvery(5).build();
        start(false, false, UNCOMPARED);
        open("n1", new Release(7, 0, 2, false));
        hosts.pass(4_000);
        write();
        assertThat(hosts.halted()).containsExactly("n1");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void changedEffectStillStopsAtTheFirstHostOfTheSameHashVersion(boolean hasWitness) {
        start(false, hasWitness, VERSIONED);
        assertThat(isReadyWith("n1", new Release(7, 1, 2, true))).isFalse();
        assertThat(hosts.halted()).isEqualTo(hasWitness ? List.of() : List.of("n1"));
    }

    private void assertFirstHostStops() {
        assertThat(isReadyWith("n1", UNVERSIONED)).isFalse();
        assertThat(hosts.host("n1").health().notReady().toString())
                .contains("raise stateHashVersion", "compare-state-on-open=false");
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void resetRecoversAHostThatHaltedForItsHash(boolean durable, boolean isCorrected) {
        start(durable, false, OLD);
        assertFirstHostStops();
        assertThat(isReadyWith("n1", isCorrected ? VERSIONED : OLD)).isFalse();

        hosts.await(hosts.host("n1").reset("g", () -> CompletableFuture.completedFuture(null)));
        hosts.await(hosts.on("n1").awaitReady());
        hosts.await(hosts.on("n1").awaitVoter(hosts.on("n1").status().node()));
        rollTo(VERSIONED);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void clearedHostIsComparedAgainAndReturnsWithItsOwnState(boolean durable) throws IOException {
        start(durable, false, OLD);
        assertFirstHostStops();
        hosts.clearFault("n1");
        assertFirstHostStops();
        assertThat(hosts.on("n1").status().fault().code()).isEqualTo(Fault.Code.STATE_DIVERGED);

        hosts.clearFault("n1");
        rollTo(OLD);
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void restartRecoversAHostBesideAWitness(boolean durable, boolean isCorrected) {
        start(durable, true, OLD);
        assertFirstHostStops();
        if (isCorrected) { // no comparison can agree, so the operator has to decide
            assertThat(isReadyWith("n1", VERSIONED)).isFalse();
            assertThat(isReadyWith("n1", new Release(7, 1, 1, false))).isTrue();
        }
        rollTo(isCorrected ? VERSIONED : OLD);
    }
}
