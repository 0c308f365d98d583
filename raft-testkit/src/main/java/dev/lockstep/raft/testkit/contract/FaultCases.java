package dev.lockstep.raft.testkit.contract;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.ReplicaId;
import java.io.IOException;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests recorded faults. */
abstract class FaultCases extends StorageCases {
    private static final Fault DIVERGED = new Fault(Fault.Code.STATE_DIVERGED, "it differs");
    private static final Fault REVERTED = new Fault(Fault.Code.LOG_REVERTED, "it is old");
    private static final int CRASHES = 8;

    FaultCases(StorageContract contract) {
        super(contract);
    }

    private void record(@Nullable GroupId group, Fault fault) throws IOException {
        store().recordFault(group, fault);
    }

    @Test
    void faultOfOneReplicaLastsUntilItIsRemoved() throws Exception {
        append(GROUP, List.of());
        store().sync();
        record(GROUP, DIVERGED);
        record(GROUP, DIVERGED); // the host retries
        reopen();
        assertEquals(DIVERGED, store().recordedFault(GROUP), "a fault must survive a restart");
        assertNull(store().recordedFault(OTHER), "a replica's fault must spare other groups");
        store().remove(GROUP);
        assertNull(store().recordedFault(GROUP), "LogStore.remove must clear the fault");
        reopen();
        assertNull(store().recordedFault(GROUP), "a cleared fault must not return");
    }

    @Test
    void differenceLastsUntilItIsClearedOrTheReplicaIsRemoved() throws Exception {
        append(GROUP, List.of());
        store().sync();
        OptionalLong scheme = OptionalLong.of(-7);
        OptionalLong none = OptionalLong.empty();
        store().recordDifference(GROUP, scheme);
        store().recordDifference(GROUP, scheme); // the host retries

        reopen();
        assertEquals(scheme, store().recordedDifference(GROUP), "it must survive a restart");
        assertEquals(none, store().recordedDifference(OTHER), "it must spare other groups");

        store().recordDifference(GROUP, none);
        reopen();
        assertEquals(none, store().recordedDifference(GROUP), "a cleared record must not return");

        store().recordDifference(GROUP, scheme);
        store().remove(GROUP);
        reopen();
        assertEquals(none, store().recordedDifference(GROUP), "LogStore.remove must clear it");
    }

    @Test
    void hashLastsUntilItIsReplacedOrTheReplicaIsRemoved() throws Exception {
        append(GROUP, List.of());
        store().sync();
        Payload latest = Payload.of("short");
        store().recordHash(GROUP, Payload.of("a longer record"));
        store().recordHash(GROUP, latest);

        reopen();
        assertEquals(latest, store().recordedHash(GROUP), "it must survive a restart");
        assertEquals(Payload.EMPTY, store().recordedHash(OTHER), "it must spare other groups");

        store().remove(GROUP);
        reopen();
        assertEquals(Payload.EMPTY, store().recordedHash(GROUP), "LogStore.remove must clear it");
    }

    @Test
    void faultOfAllGroupsIsClearedOneGroupAtATime() throws Exception {
        ReplicaId untrusted = store().replica(GROUP).id();
        record(null, REVERTED);
        store().remove(GROUP);
        reopen();
        assertNull(store().recordedFault(GROUP), "LogStore.remove must clear the fault");
        assertNotEquals(
                untrusted,
                store().replica(GROUP).id(),
                "a replica with a fault must not keep its incarnation, even if it is empty");
        assertEquals(
                REVERTED,
                store().recordedFault(OTHER),
                "the fault must apply to the other groups, stored or not");
        record(null, REVERTED);
        reopen();
        assertEquals(
                REVERTED,
                store().recordedFault(GROUP),
                "a new fault must apply to a group that was removed before it");
    }

    @Test
    void recordingAndClearingSurviveACrash() throws Exception {
        for (int round = 1; round <= CRASHES; round++) {
            record(GROUP, DIVERGED);
            crashAndReopen();
            assertEquals(DIVERGED, store().recordedFault(GROUP), "a fault must survive a crash");
            store().remove(GROUP);
            crashAndReopen();
            assertNull(store().recordedFault(GROUP), "a cleared fault must not return");
        }
    }

    @Test
    void differenceSurvivesACrash() throws Exception {
        append(GROUP, List.of());
        store().sync();
        for (int round = 1; round <= CRASHES; round++) {
            OptionalLong scheme = OptionalLong.of(round - 1); // 0 is a scheme too
            store().recordDifference(GROUP, OptionalLong.of(-7));
            store().recordDifference(GROUP, scheme);
            crashAndReopen();
            assertEquals(
                    scheme, store().recordedDifference(GROUP), "a difference must survive a crash");
        }
    }

    @Test
    void faultIsRecordedAfterAFailedSync() throws Exception {
        append(GROUP, List.of());
        contract.failNextSync(store());
        assertThrows(IOException.class, store()::sync);
        record(GROUP, DIVERGED);
        crashAndReopen();
        assertEquals(DIVERGED, store().recordedFault(GROUP), "a fault must survive a crash");
    }
}
