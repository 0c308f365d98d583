package dev.lockstep.raft.testkit.contract;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.HardState;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.StorageException;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.ReplicaWrite;
import dev.lockstep.raft.spi.StoredReplica;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests locking, and the identities of the host, its replicas and its peers. */
abstract class IdentityCases extends StorageCases {
    IdentityCases(StorageContract contract) {
        super(contract);
    }

    @Test
    void eachOpenIsTheNextBoot() throws IOException {
        HostIdentity first = store().identity();
        assertEquals(
                Samples.CLUSTER,
                first.cluster(),
                "the identity must name the cluster passed to open");
        assertEquals(Samples.N1, first.node(), "the identity must name the node passed to open");
        assertEquals(1, first.boot(), "boots must be counted from 1");
        reopen();
        HostIdentity second = store().identity();
        assertTrue(second.isOfSameDirectory(first), "a storage must keep its incarnation");
        assertEquals(2, second.boot(), "Storage.open must increment the boot number");
        assertNotEquals(
                first.bootNonce(), second.bootNonce(), "each boot must have a random nonce");
        assertNull(second.conflictWith(first), "earlierNonces must match the previous boots");
    }

    @Test
    void newStorageHasNewIncarnations(@TempDir Path empty) throws Exception {
        HostIdentity host = store().identity();
        ReplicaId replica = store().replica(GROUP).id();
        close();
        try (LogStore wiped = contract.storage(empty).open(Samples.CLUSTER, Samples.N1)) {
            assertFalse(
                    wiped.identity().isOfSameDirectory(host),
                    "a new storage must have a random incarnation");
            assertNotEquals(
                    replica,
                    wiped.replica(GROUP).id(),
                    "a new replica must have a random incarnation");
        }
    }

    @Test
    void latestRecordOfCapabilitiesSurvivesARestart() throws IOException {
        assertEquals(Payload.EMPTY, store().recordedCapabilities(), "a new storage has no record");
        Payload latest = Payload.of("latest");
        store().recordCapabilities(Payload.of("earlier ".repeat(30_000)));
        store().recordCapabilities(latest);
        reopen();
        Payload found = store().recordedCapabilities();
        Assumptions.assumeTrue(
                found.size() > 0,
                "implement LogStore.recordCapabilities, or a restart forgets what members support");
        assertEquals(latest, found, "each record must replace the previous one");
    }

    @Test
    void openIsExclusive() {
        assertThrows(
                StorageException.class,
                () -> open(Samples.CLUSTER, Samples.N1).close(),
                "Storage.open must reject a storage that is in use");
    }

    @Test
    void openRejectsAnotherClusterOrNode() throws IOException {
        close();
        assertThrows(
                StorageException.class,
                () -> open(new ClusterId("foreign"), Samples.N1).close(),
                "Storage.open must reject another cluster's storage");
        assertThrows(
                StorageException.class,
                () -> open(Samples.CLUSTER, Samples.N2).close(),
                "Storage.open must reject another node's storage");
        reopen();
        assertEquals(2, store().identity().boot(), "a rejected open must change nothing");
    }

    @Test
    void replicaKeepsItsIncarnationAndKind() throws IOException {
        store().makeReplicas(Map.of(GROUP, true, OTHER, true));
        RecoveredReplica full = store().replica(GROUP);
        ReplicaId witness = store().replica(OTHER, true).id();
        assertEquals(RecoveredReplica.empty(full.id()), full, "a new replica must be empty");
        assertEquals(Samples.N1, full.id().node(), "a replica's ID must name its host");
        assertFalse(full.id().isWitness(), "asWitness must be ignored for an existing replica");
        assertTrue(witness.isWitness(), "a new replica must be of the requested kind");
        reopen();
        String rule = "an existing replica must keep its incarnation";
        assertEquals(full.id(), store().replica(GROUP, true).id(), rule);
        assertEquals(witness, store().replica(OTHER, false).id(), rule);
    }

    @Test
    void replicasWithStateAreListedInOrder() throws IOException {
        assertEquals(List.of(), store().replicas(), "LogStore.replicas must omit empty replicas");
        assertFalse(store().holds(GROUP.key()), "LogStore.holds must agree with replicas");
        ReplicaId other = store().replica(OTHER).id();
        append(GROUP, Samples.entries(1, 1, 3));
        append(OTHER, List.of());
        store().sync();
        reopen();
        List<StoredReplica> listed = store().replicas();
        assertEquals(
                List.of(OTHER, GROUP),
                listed.stream().map(StoredReplica::group).toList(),
                "LogStore.replicas must list all replicas with state, sorted by group");
        assertEquals(other, listed.get(0).replica(), "StoredReplica must name the local replica");
        assertEquals(3, listed.get(1).entries(), "StoredReplica must count the retained entries");
        assertTrue(store().holds(GROUP.key()), "LogStore.holds must agree with replicas");
    }

    @Test
    void removedReplicaReturnsEmptyWithANewIncarnation() throws IOException {
        ReplicaId removed = store().replica(GROUP).id();
        assertDoesNotThrow(
                () -> store().remove(OTHER), "LogStore.remove must ignore an unknown group");
        store().replica(OTHER);
        append(GROUP, Samples.entries(1, 1, 3));
        append(OTHER, Samples.entries(2, 1, 2));
        store().sync();
        writeSnapshot(GROUP, 1, 2);
        store().remove(GROUP);
        assertFalse(store().holds(GROUP.key()), "a removed replica must not be listed");
        assertThrows(
                Exception.class,
                () -> append(GROUP, List.of()),
                "LogStore.append must reject a removed replica's writes");
        reopen();
        RecoveredReplica next = store().replica(GROUP);
        assertNotEquals(removed, next.id(), "a removed replica must get a new incarnation");
        assertNotNull(next.beganAnew(), "a removed replica must return with beganAnew set");
        assertEquals(
                HardState.INITIAL,
                next.hardState(),
                "LogStore.remove must delete the term and vote");
        assertEquals(0, next.lastIndex(), "LogStore.remove must delete the entries");
        assertEquals(
                List.of(), snapshots().list(GROUP), "LogStore.remove must delete the snapshots");
        assertTrue(store().holds(GROUP.key()), "a replica that was reset must be listed");
        store().replica(OTHER);
        checkLog(OTHER, Samples.entries(2, 1, 2), "LogStore.remove must not affect other groups");
    }

    /** Otherwise the new incarnation could bootstrap a second history of the group. */
    @Test
    void removalIsRememberedAcrossRestarts() throws IOException {
        store().append(new ReplicaWrite(GROUP, Samples.FOUNDING, null, 0, List.of()));
        store().sync();
        assertTrue(store().holds(GROUP.key()), "a replica with a bootstrap record must be listed");
        store().remove(GROUP);
        ReplicaId next = store().replica(GROUP).id();
        reopen();
        RecoveredReplica replica = store().replica(GROUP);
        assertEquals(next, replica.id(), "an existing replica must keep its incarnation");
        assertNull(replica.founding(), "LogStore.remove must delete the bootstrap record");
        assertNotNull(replica.beganAnew(), "beganAnew must survive a restart");
    }

    @Test
    void peerBootsAreRemembered() throws IOException {
        HostIdentity first = Samples.identity(Samples.CLUSTER, Samples.N2);
        HostIdentity second = first.next(2);
        assertNull(meet(second), "PeerBoots must accept an unknown peer");
        reopen();
        assertNotNull(meet(first), "PeerBoots must reject an earlier boot, also after a restart");
        assertNull(meet(second.next(3)), "PeerBoots must accept a peer's next boot");
    }

    @Test
    void peerBootsAreComparedWithinOneDirectory() {
        HostIdentity first = Samples.identity(Samples.CLUSTER, Samples.N2);
        HostIdentity second = first.next(2);
        assertNull(meet(first), "PeerBoots must accept an unknown peer");
        assertNull(meet(second), "PeerBoots must accept a peer's next boot");
        assertNull(meet(second), "PeerBoots must accept a boot that connects again");
        String rule = "PeerBoots must reject a copy that has started as often, or more often";
        assertNotNull(meet(first.next(7)), rule);
        assertNotNull(meet(first.next(7).next(8)), rule);
        assertNull(meet(second), "PeerBoots must not record a boot that it rejects");
        assertNull(
                meet(Samples.identity(Samples.CLUSTER, Samples.N3)),
                "PeerBoots must keep peers apart");
        assertNull(
                meet(new HostIdentity(Samples.CLUSTER, Samples.N2, new UUID(1, 2), 1, 3)),
                "PeerBoots must accept a peer's new directory");
    }
}
