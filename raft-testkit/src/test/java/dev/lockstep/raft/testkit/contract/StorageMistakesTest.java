package dev.lockstep.raft.testkit.contract;

import static dev.lockstep.raft.testkit.contract.StorageCases.GROUP;
import static dev.lockstep.raft.testkit.contract.StorageCases.OTHER;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.HardState;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.PeerBoots;
import dev.lockstep.raft.spi.ReplicaWrite;
import dev.lockstep.raft.spi.SnapshotStore;
import dev.lockstep.raft.spi.Storage;
import dev.lockstep.raft.testkit.contract.Mistake.Call;
import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.platform.engine.discovery.DiscoverySelectors;

/** Each test of the storage contract fails for a planted mistake, and states the rule. */
@Tag("slow")
@Isolated
class StorageMistakesTest {
    private static final List<Class<?>> CASES =
            List.of(
                    StorageContract.Identity.class,
                    StorageContract.Log.class,
                    StorageContract.Snapshots.class,
                    StorageContract.Faults.class,
                    StorageContract.Durability.class);

    /** What a mistake remembers between calls. */
    private static final Set<Object> SEEN = ConcurrentHashMap.newKeySet();

    private static volatile Mistake<LogStore> planted;

    private static Mistake<LogStore> of(
            String test, String rule, String methods, Mistake.Body<LogStore> body) {
        return new Mistake<>(test, rule, methods, body);
    }

    static Stream<Mistake<LogStore>> mistakes() {
        return Stream.of(
                        ofIdentity(),
                        ofLog(),
                        ofCompaction(),
                        ofSnapshots(),
                        ofFaults(),
                        ofDurability())
                .flatMap(List::stream);
    }

    private static List<Mistake<LogStore>> ofIdentity() {
        return List.of(
                of(
                        "eachOpenIsTheNextBoot",
                        "increment the boot",
                        "identity",
                        call -> with(call.proceed(), "boot", 1L)),
                of(
                        "newStorageHasNewIncarnations",
                        "random incarnation",
                        "identity",
                        call -> with(call.proceed(), "incarnation", new UUID(1, 1))),
                of(
                        "latestRecordOfCapabilitiesSurvivesARestart",
                        "replace the previous",
                        "recordCapabilities",
                        call -> SEEN.add("record") ? call.proceed() : null),
                of(
                        "openIsExclusive",
                        "in use",
                        "open",
                        call -> call.real() == null ? call.proceed() : call.real()),
                of(
                        "openRejectsAnotherClusterOrNode",
                        "another cluster's",
                        "open",
                        call -> call.proceedWith(0, Samples.CLUSTER)),
                of(
                        "replicaKeepsItsIncarnationAndKind",
                        "requested kind",
                        "replica|makeReplicas",
                        call ->
                                call.method().equals("replica")
                                        ? call.real().replica(call.arg(0))
                                        : null),
                of(
                        "replicasWithStateAreListedInOrder",
                        "sorted by group",
                        "replicas",
                        call -> reversed(call.proceed())),
                of(
                        "removedReplicaReturnsEmptyWithANewIncarnation",
                        "beganAnew set",
                        "replica",
                        call -> with(call.proceed(), "beganAnew", null)),
                of(
                        "removalIsRememberedAcrossRestarts",
                        "survive a restart",
                        "replica",
                        call ->
                                call.real().identity().boot() == 1
                                        ? call.proceed()
                                        : with(call.proceed(), "beganAnew", null)),
                of(
                        "peerBootsAreRemembered",
                        "also after a restart",
                        "boots.meet",
                        StorageMistakesTest::meetInMemory),
                of(
                        "peerBootsAreComparedWithinOneDirectory",
                        "reject a copy",
                        "boots.meet",
                        call ->
                                call.proceedWith(
                                        0,
                                        with(
                                                call.<HostIdentity>arg(0).withoutPast(),
                                                "bootNonce",
                                                0L))));
    }

    private static List<Mistake<LogStore>> ofLog() {
        byte[] buffer = new byte[1000];
        return List.of(
                of(
                        "everyPartOfAWriteIsRecovered",
                        "what append accepted",
                        "append",
                        call -> append(call, "hardState", new HardState(5, null))),
                of(
                        "everyPartOfAWriteIsRecovered",
                        "retained configuration",
                        "replica",
                        call -> with(call.proceed(), "configurations", List.of())),
                of(
                        "absentPartsOfAWriteChangeNothing",
                        "last bootstrap record",
                        "append",
                        call ->
                                SEEN.add("founding")
                                        ? call.proceed()
                                        : append(call, "founding", null)),
                of(
                        "voteWithinAStoredTermIsRecovered",
                        "within one term",
                        "append",
                        call -> SEEN.add(write(call).hardState().term()) ? call.proceed() : null),
                of(
                        "witnessEntriesAreRecovered",
                        "a witness's entries",
                        "read",
                        call ->
                                read(
                                        call,
                                        entry ->
                                                entry.kind() == EntryKind.POSITION
                                                        ? with(entry, "kind", EntryKind.COMMAND)
                                                        : entry)),
                of(
                        "largeEntryIsRecovered",
                        "maxPayloadBytes",
                        "read",
                        call ->
                                read(
                                        call,
                                        entry ->
                                                with(
                                                        entry,
                                                        "payload",
                                                        Payload.wrap(
                                                                entry.payload().toByteArray(),
                                                                0,
                                                                65_535)))),
                of(
                        "readObeysItsLimits",
                        "within maxBytes",
                        "read",
                        call -> call.proceedWith(2, 1 << 20)),
                of(
                        "entriesThatWereReadDoNotChange",
                        "must not reuse",
                        "read",
                        call ->
                                read(
                                        call,
                                        entry ->
                                                with(
                                                        entry,
                                                        "payload",
                                                        inBuffer(buffer, entry.payload())))),
                of(
                        "inconsistentWriteChangesNothing",
                        "must change nothing",
                        "append",
                        call -> {
                            call.real().append(with(write(call), "entries", List.of()));
                            return call.proceed();
                        }),
                of(
                        "truncatedEntriesNeverReturn",
                        "discard the log's suffix",
                        "append",
                        call -> write(call).entries().isEmpty() ? null : call.proceed()),
                of(
                        "shorterReplacementLeavesNoOldTail",
                        "not only overwrite",
                        "append",
                        call ->
                                write(call).truncateFrom() == 0
                                        ? call.proceed()
                                        : append(call, "entries", Samples.entries(2, 4, 10))),
                of(
                        "commandsReplaceATruncatedConfiguration",
                        "replaced configuration",
                        "replica",
                        call ->
                                with(
                                        call.proceed(),
                                        "configurations",
                                        Samples.entriesOfEveryKind())),
                of(
                        "commandsReplaceATruncatedConfiguration",
                        "64 bits",
                        "read",
                        call ->
                                read(
                                        call,
                                        entry ->
                                                with(
                                                        entry,
                                                        "term",
                                                        entry.term() % Integer.MAX_VALUE))),
                of(
                        "groupsAreIndependent",
                        "only its own group",
                        "append",
                        call -> {
                            call.real()
                                    .append(
                                            new ReplicaWrite(
                                                    GROUP,
                                                    null,
                                                    null,
                                                    write(call).truncateFrom(),
                                                    List.of()));
                            return call.proceed();
                        }),
                of(
                        "writesDuringASyncAreKept",
                        "at most once",
                        "sync",
                        call -> {
                            call.<LogStore.Appending>arg(0).append();
                            call.<LogStore.Appending>arg(0).append();
                            return null;
                        }),
                of(
                        "readsRunConcurrentlyWithAppends",
                        "thread-safe",
                        "read",
                        StorageMistakesTest::confineToOneThread));
    }

    private static List<Mistake<LogStore>> ofCompaction() {
        Mistake.Body<LogStore> skipsReset = call -> with(call.proceed(), "base", LogPosition.ZERO);
        return List.of(
                of(
                        "compactionKeepsTheEntriesAfterTheBase",
                        "the base must be recovered",
                        "append",
                        call -> append(call, "base", null)),
                of(
                        "compactionOfTheWholeLogKeepsItsEnd",
                        "compacted entries",
                        "replica",
                        call -> with(call.proceed(), "lastTimestampMillis", 0L)),
                of(
                        "compactionAndResetSpareOtherGroups",
                        "only its own group",
                        "append",
                        call -> {
                            if (write(call).base() != null) {
                                call.real().append(with(write(call), "group", OTHER));
                            }
                            return call.proceed();
                        }),
                of(
                        "snapshotBeforeTheBaseIsNotRecovered",
                        "before the base",
                        "replica",
                        call -> with(call.proceed(), "snapshot", Samples.meta(1, 4))),
                of(
                        "logContinuesAfterAnInstalledSnapshot",
                        "in that order",
                        "read",
                        call -> call.proceedWith(1, (long) call.<Long>arg(1).intValue())),
                of("snapshotAheadOfTheLogResetsIt", "must reset a log", "replica", skipsReset),
                of(
                        "snapshotInConflictWithTheLogResetsIt",
                        "must reset a log",
                        "replica",
                        skipsReset));
    }

    private static List<Mistake<LogStore>> ofSnapshots() {
        byte[] buffer = new byte[1000];
        return List.of(
                of(
                        "writtenSnapshotIsPublished",
                        "belong to one group",
                        "snapshots.list",
                        call -> call.proceedWith(0, GROUP)),
                of(
                        "snapshotsAreListedInIndexOrder",
                        "ascending",
                        "snapshots.list",
                        call -> reversed(call.proceed())),
                of(
                        "secondSnapshotAtOnePositionIsPublished",
                        "its position has one",
                        "snapshots.write",
                        call -> SEEN.add(call.args()[1]) ? call.proceed() : null),
                of(
                        "failedWritePublishesNothing",
                        "propagate",
                        "snapshots.write",
                        StorageMistakesTest::swallowFailure),
                of(
                        "unwantedSnapshotIsNotPublished",
                        "isWanted",
                        "snapshots.write",
                        call -> {
                            SnapshotStore.Content content = call.arg(2);
                            return call.proceedWith(
                                    2, (SnapshotStore.Content) out -> content.writeTo(out));
                        }),
                of(
                        "chunksAddUpToTheSnapshot",
                        "1 to maxBytes",
                        "snapshots.read",
                        call -> call.proceedWith(3, 1 << 20)),
                of(
                        "chunksThatWereReadDoNotChange",
                        "must not reuse",
                        "snapshots.read",
                        call -> inBuffer(buffer, call.proceed())),
                of(
                        "downloadIsPublishedOnceVerified",
                        "offset 0",
                        "snapshots.receive",
                        call ->
                                call.<Long>arg(2) == 0 && !SEEN.add("download")
                                        ? null
                                        : call.proceed()),
                of(
                        "corruptDownloadIsRejected",
                        "does not match its ID",
                        "snapshots.prove",
                        call -> Samples.meta(1, 9)),
                of(
                        "incompleteDownloadIsRejected",
                        "after a gap",
                        "snapshots.receive",
                        StorageMistakesTest::swallowFailure),
                of(
                        "abandonAndRestartDiscardADownload",
                        "must discard",
                        "snapshots.abandon",
                        call -> null),
                of(
                        "deletedAndQuarantinedSnapshotsAreNotListed",
                        "must unlist",
                        "snapshots.setAside",
                        call -> null),
                of(
                        "deletionsSpareOtherGroups",
                        "spare other groups",
                        "snapshots.(delete|abandon)",
                        call -> {
                            call.proceed();
                            return call.proceedWith(0, OTHER);
                        }),
                of(
                        "divergedStateIsNoSnapshot",
                        "only openDiverged",
                        "snapshots.keepDiverged",
                        call ->
                                call.real()
                                        .snapshots()
                                        .write(call.arg(0), call.arg(1), call.arg(2))),
                of(
                        "writesAndDownloadsRunConcurrently",
                        "one writer and one download",
                        "snapshots.receive",
                        StorageMistakesTest::confineToOneThread));
    }

    private static List<Mistake<LogStore>> ofFaults() {
        return List.of(
                of(
                        "faultOfOneReplicaLastsUntilItIsRemoved",
                        "spare other groups",
                        "recordFault",
                        call -> call.proceedWith(0, null)),
                of(
                        "faultOfAllGroupsIsClearedOneGroupAtATime",
                        "stored or not",
                        "recordFault",
                        call -> call.proceedWith(0, GROUP)),
                of(
                        "recordingAndClearingSurviveACrash",
                        "survive a crash",
                        "recordFault",
                        call -> null),
                of(
                        "faultIsRecordedAfterAFailedSync",
                        "survive a crash",
                        "recordFault",
                        call -> null),
                of(
                        "differenceLastsUntilItIsClearedOrTheReplicaIsRemoved",
                        "must not return",
                        "recordDifference",
                        call -> call.<OptionalLong>arg(1).isEmpty() ? null : call.proceed()),
                of(
                        "hashLastsUntilItIsReplacedOrTheReplicaIsRemoved",
                        "must spare other groups",
                        "recordedHash",
                        call -> Payload.of("short")),
                of(
                        "differenceSurvivesACrash",
                        "survive a crash",
                        "recordedDifference",
                        call ->
                                call.real().identity().boot() == 1
                                        ? call.proceed()
                                        : OptionalLong.empty()));
    }

    /** A name such as {@code sync.fsync} stands for the fsyncs within that method of the store. */
    private static List<Mistake<LogStore>> ofDurability() {
        return List.of(
                of(
                        "bootsAndIncarnationsSurvive",
                        "sync a new replica",
                        "replica.fsync",
                        call -> null),
                of("syncedVotesSurvive", "a synced vote must survive", "sync.fsync", call -> null),
                of(
                        "syncedEntriesSurviveWithAPrefixOfTheRest",
                        "synced entries must survive",
                        "sync.fsync",
                        call -> null),
                of(
                        "syncedTruncationsSurvive",
                        "truncation must survive",
                        "append",
                        call -> write(call).entries().isEmpty() ? null : call.proceed()),
                of(
                        "oneSyncCoversEveryGroup",
                        "every group",
                        "append",
                        call -> write(call).group().equals(GROUP) ? null : call.proceed()),
                of("removalsSurvive", "removal must survive", "remove.fsync", call -> null),
                of(
                        "peerBootsSurvive",
                        "boot must survive",
                        "boots.meet",
                        StorageMistakesTest::meetInMemory),
                of(
                        "publishedSnapshotsSurvive",
                        "snapshot must survive",
                        "snapshots.prove",
                        call -> Samples.meta(1, 1)),
                of(
                        "failedSyncIsFinal",
                        "never retried",
                        "sync.fsync",
                        call -> {
                            swallowFailure(call);
                            return call.proceed();
                        }));
    }

    private static ReplicaWrite write(Call<LogStore> call) {
        return call.arg(0);
    }

    private static Object append(Call<LogStore> call, String field, Object value) throws Exception {
        return call.proceedWith(0, with(write(call), field, value));
    }

    private static List<Entry> read(Call<LogStore> call, UnaryOperator<Entry> change)
            throws Exception {
        return call.<List<Entry>>proceed().stream().map(change).toList();
    }

    /** Accepts whatever this boot has not met. */
    private static Object meetInMemory(Call<LogStore> call) throws Exception {
        if (SEEN.add(List.of(call.real().identity(), call.args()[0]))) {
            call.<Consumer<Fault>>arg(1).accept(null);
            return null;
        }
        return call.proceed();
    }

    private static Object swallowFailure(Call<LogStore> call) throws Exception {
        try {
            return call.proceed();
        } catch (IOException e) {
            return null;
        }
    }

    private static Object confineToOneThread(Call<LogStore> call) throws Exception {
        SEEN.add(Thread.currentThread());
        if (SEEN.size() > 1) {
            throw new IOException("the connection belongs to another thread");
        }
        return call.proceed();
    }

    static Payload inBuffer(byte[] buffer, Payload payload) {
        System.arraycopy(payload.toByteArray(), 0, buffer, 0, payload.size());
        return Payload.wrap(buffer, 0, payload.size());
    }

    private static List<?> reversed(List<?> list) {
        List<?> copy = new ArrayList<>(list);
        Collections.reverse(copy);
        return copy;
    }

    /** Returns a copy of a record with one other component. */
    @SuppressWarnings("unchecked")
    static <R> R with(R record, String field, Object value) {
        RecordComponent[] fields = record.getClass().getRecordComponents();
        try {
            Object[] values = new Object[fields.length];
            for (int i = 0; i < fields.length; i++) {
                boolean isChosen = fields[i].getName().equals(field);
                values[i] = isChosen ? value : fields[i].getAccessor().invoke(record);
            }
            Class<?>[] types =
                    Stream.of(fields).map(RecordComponent::getType).toArray(Class[]::new);
            return (R) record.getClass().getConstructor(types).newInstance(values);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    @ParameterizedTest
    @MethodSource("mistakes")
    void mistakeIsReported(Mistake<LogStore> mistake) {
        planted = mistake;
        SEEN.clear();
        for (Class<?> cases : CASES) {
            for (Method test : Mistake.testsOf(cases.getSuperclass())) {
                if (test.getName().equals(mistake.test())) {
                    mistake.assertReportedBy(
                            DiscoverySelectors.selectNestedMethod(
                                    List.of(Fixture.class), cases, test));
                }
            }
        }
    }

    @Test
    void everyTestHasAMistake() {
        assertThat(CASES).containsExactlyInAnyOrder(StorageContract.class.getDeclaredClasses());
        assertThat(CASES.stream().flatMap(cases -> Mistake.testsOf(cases.getSuperclass()).stream()))
                .map(Method::getName)
                .hasSameElementsAs(mistakes().map(Mistake::test).toList());
    }

    static class Fixture extends PowerLossContractTest {
        private final ThreadLocal<String> running = new ThreadLocal<>();
        private LogStore opened;

        @Override
        protected Storage storage(Path directory) {
            Storage real = super.storage(directory);
            Storage broken = planted.plantIn(Storage.class, real, opened, "");
            return (cluster, node) -> {
                LogStore store = broken.open(cluster, node);
                opened = store;
                return Intercept.around(
                        LogStore.class,
                        store,
                        (name, args, proceed) -> onStore(store, name, args, proceed));
            };
        }

        private Object onStore(LogStore store, String name, Object[] args, Callable<Object> proceed)
                throws Exception {
            if (name.equals("snapshots")) {
                return planted.plantIn(SnapshotStore.class, store.snapshots(), store, "snapshots.");
            } else if (name.equals("peerBoots")) {
                return planted.plantIn(PeerBoots.class, store.peerBoots(), store, "boots.");
            }
            running.set(name);
            try {
                return planted.call(store, name, args, proceed);
            } finally {
                running.remove();
            }
        }

        @Override
        synchronized Object onDisk(String method, Object[] args, Callable<Object> proceed)
                throws Exception {
            String name = method.equals("sync") ? running.get() + ".fsync" : "";
            return planted.call(opened, name, args, () -> super.onDisk(method, args, proceed));
        }
    }
}
