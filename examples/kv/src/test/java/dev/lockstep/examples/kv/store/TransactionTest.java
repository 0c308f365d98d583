package dev.lockstep.examples.kv.store;

import static dev.lockstep.examples.kv.store.Fixture.get;
import static dev.lockstep.examples.kv.store.Fixture.set;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Payload;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class TransactionTest {
    private static final String CONFLICT = "$-1|";
    private static final String LARGE = "x".repeat(900_000);

    private final Fixture kv = new Fixture();

    private Transaction watch(String name) {
        String reply = kv.at(1, new Read.Revision(List.of(Key.of(name)))).get(0);
        long revision = Long.parseLong(reply.substring(1, reply.length() - 1));
        return new Transaction(
                List.of(new Transaction.Watch(Key.of(name), revision)), List.of(set("done", "1")));
    }

    private static Transaction exec(Operation... operations) {
        return new Transaction(List.of(), List.of(operations));
    }

    private byte[] snapshot() throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        kv.store.snapshot().writeTo(new DataOutputStream(bytes));
        return bytes.toByteArray();
    }

    @Test
    void snapshotsKeepTheReleasedFormatUntilVersionTwoIsApplied() throws IOException {
        kv.at(1, set("a", "1"));
        assertThat(kv.lookAt(1, new Read.Revision(List.of()))).as("needs the log").isNull();
        assertThat(snapshot()).startsWith(1).hasSize(39);
        watch("a");
        assertThat(snapshot()).startsWith(2);
    }

    @Test
    void restoredReplicaSeesTheSameConflictsAndLimit() throws IOException {
        kv.at(1, set("same", "1"), set("expires", "1", 5), set("kept", "1"));
        List<Transaction> changed = List.of(watch("same"), watch("expires"), watch("brief"));
        List<Transaction> unchanged = List.of(watch("kept"), watch("absent"));
        kv.at(
                2,
                set("same", "1"),
                set("brief", "1"),
                new Write.Delete(List.of(Key.of("brief"))),
                new MemoryLimit.Change(true, 9000));
        Fixture restored = new Fixture();
        restored.store.restore(new DataInputStream(new ByteArrayInputStream(snapshot())));

        assertThat(restored.store.memory()).isEqualTo(kv.store.memory());
        for (Fixture replica : List.of(kv, restored)) {
            changed.forEach(each -> assertThat(replica.at(9, each)).containsExactly(CONFLICT));
            unchanged.forEach(each -> assertThat(replica.at(9, each).get(0)).contains("+OK"));
        }
    }

    @Test
    void removalThatLeftTheLogStillCountsAsAConflict() {
        RemovalLog log = new RemovalLog();
        Key other = Key.of("other");
        log.add(Key.of("a"), 2);
        IntStream.range(0, RemovalLog.CAPACITY).forEach(i -> log.add(other, 3L + i));
        assertThat(log.mayContainAny(Map.of(Key.of("a").hash(), 1L))).isTrue();
        assertThat(log.mayContainAny(Map.of(Key.of("a").hash(), 3L))).isFalse();
    }

    @Test
    void replyThatDoesNotFitUndoesTheTransaction() {
        kv.at(1, set("big", LARGE), set("a", "old", 100));
        String before = kv.digest().hash();
        Transaction fitsAlone = exec(set("a", "new"), get("big"), get("big"));

        assertThat(kv.at(1, exec(set("b", "1"), get("big"), get("big"), get("big"))).get(0))
                .startsWith("-EXECABORT");
        assertThat(kv.at(1, get("big"), fitsAlone)).hasSize(1);
        assertThat(kv.digest().hash()).isEqualTo(before);
        assertThat(kv.at(1, fitsAlone).get(0)).contains("+OK");
    }

    @Test
    void oldValuesKeptForRollbackCountAgainstTheLimit() {
        IntStream.range(0, 8).forEach(i -> kv.at(1, set("k" + i, LARGE)));
        kv.at(1, new MemoryLimit.Change(true, 9 << 20));
        KvStore.Memory before = kv.store.memory();
        Operation[] appends =
                IntStream.range(0, 8)
                        .mapToObj(i -> new Write.Append(Key.of("k" + i), Payload.of("y")))
                        .toArray(Operation[]::new);

        assertThat(kv.at(1, exec(appends), new Read.Length(Key.of("k0"))))
                .containsExactly("-" + Transaction.ABORTED + MemoryLimit.OOM + "|", ":900000|");
        assertThat(kv.store.memory()).isEqualTo(before);
    }

    @Test
    void onlyCommittedChangesAreReported() {
        Keyspace space = new Keyspace();
        List<String> events = new ArrayList<>();
        space.onEvent((event, key) -> events.add(event));
        space.begin();
        space.notify("del", Key.of("a"));
        space.rollBack();
        space.begin();
        space.notify("set", Key.of("a"));
        space.commit();
        assertThat(events).containsExactly("set");
    }
}
