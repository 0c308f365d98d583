package dev.lockstep.examples.kv.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Payload;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class OperationsTest {
    private static final Key A = Key.of("a");
    private static final Key B = Key.of("b");
    private static final Payload ONE = Payload.of("1");

    private final Keyspace space = new Keyspace();

    private void assertEvents(Operation operation, String... expected) {
        List<String> events = new ArrayList<>();
        space.onEvent((event, key) -> events.add(event + " " + key));
        operation.runOn(space);
        assertThat(events).filteredOn(event -> !event.startsWith("new ")).containsExactly(expected);
    }

    @Test
    void onlyChangesReportEvents() {
        assertEvents(Fixture.set("a", "1", 5), "set a", "expire a");
        assertEvents(new ExpiryWrite.GetAndPersist(A), "persist a");
        assertEvents(new Write.Persist(A));
        assertEvents(new Write.Add(A, 1), "incrby a");
        assertEvents(new StringWrite.AddFloat(A, ONE), "incrbyfloat a");
        assertEvents(new Write.Append(A, ONE), "append a");
        assertEvents(new StringWrite.SetRange(A, 0, ONE), "setrange a");
        assertEvents(new StringWrite.SetBit(A, 0, false));
        assertEvents(new StringWrite.SetBit(A, 99, false), "setbit a");
        assertEvents(new KeyWrite.Rename(A, B, true), "rename_from a", "rename_to b");
        assertEvents(new KeyWrite.Copy(B, A, false), "copy_to a");
        assertEvents(new Write.Expire(A, 0), "del a");
        assertEvents(new Write.Delete(List.of(A, B)), "del b");
    }

    @Test
    void restoreRecreatesADumpedValue() {
        space.advanceTo(1000);
        Fixture.set("a", "text").runOn(space);
        Payload dump = ((Reply.Bulk) new KeyRead.Dump(A).runOn(space)).bytes();
        assertEvents(new KeyWrite.Restore(B, dump, 5, false, false), "restore b");
        assertThat(space.valueOrEmpty(B)).isEqualTo(Payload.of("text"));
        assertThat(new KeyRead.ExpireTime(B, false).runOn(space)).isEqualTo(Reply.of(1005));
        assertEvents(new KeyWrite.Restore(B, dump, 5, true, true), "del b");
    }

    @Test
    void randomKeyReachesEveryKey() {
        for (int i = 0; i < 50; i++) {
            Fixture.set("key" + i, "").runOn(space);
        }
        assertThat(
                        LongStream.range(0, 1000)
                                .mapToObj(seed -> new KeyRead.RandomKey(seed).runOn(space))
                                .distinct())
                .hasSize(50);
    }

    @Test
    void costsAreBounded() {
        new StringWrite.SetRange(A, 8191, ONE).runOn(space);
        assertThat(new StringRead.Lcs(A, A, true).runOn(space)).isEqualTo(Reply.of(8192));
        new Write.Append(A, ONE).runOn(space);
        assertThat(new StringRead.Lcs(A, A, true).runOn(space)).isInstanceOf(Reply.Failure.class);
        assertThat(new StringWrite.SetRange(A, Long.MAX_VALUE, ONE).runOn(space))
                .isEqualTo(Reply.failure(KvStore.TOO_LONG));
    }
}
