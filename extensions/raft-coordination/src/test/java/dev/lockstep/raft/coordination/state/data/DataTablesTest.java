package dev.lockstep.raft.coordination.state.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.coordination.map.Compare;
import dev.lockstep.raft.coordination.map.KeyValue;
import dev.lockstep.raft.coordination.map.Transaction;
import dev.lockstep.raft.coordination.map.Write;
import dev.lockstep.raft.coordination.state.CoordinationMachine;
import dev.lockstep.raft.coordination.state.lease.LeaseTable;
import dev.lockstep.raft.coordination.state.structure.Wire;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class DataTablesTest {
    private CoordinationMachine machine = new CoordinationMachine();
    private final List<String> topics = new ArrayList<>();
    private long index;
    private long nowMillis = 1_000_000;

    @Test
    void conditionsChooseTheBranch() {
        long created = commit("m", Transaction.of(Write.put("a", "1"))).revision();
        long modified = commit("m", Transaction.of(Write.put("a", ""))).revision();
        assertThat(get("a")).contains(new KeyValue("a", Payload.EMPTY, created, modified, 0));
        assertThat(
                        commit(
                                        "m",
                                        Transaction.when(
                                                Compare.exists("a"),
                                                Compare.absent("b"),
                                                Compare.value("a", ""),
                                                Compare.revision("a", modified)))
                                .succeeded())
                .isTrue();
        for (Compare wrong :
                List.of(
                        Compare.absent("a"),
                        Compare.exists("b"),
                        Compare.value("b", ""),
                        Compare.value("a", "1"),
                        Compare.revision("a", created))) {
            topics.clear();
            assertThat(
                            commit(
                                            "m",
                                            Transaction.when(Compare.exists("a"), wrong)
                                                    .then(Write.delete("a"))
                                                    .otherwise(
                                                            Write.put("else", "x"),
                                                            Write.delete("b")))
                                    .succeeded())
                    .isFalse();
            assertThat(topics).containsExactly("m/1/melse");
        }
    }

    @Test
    void leaseDeletesOnlyTheKeysStillBoundToItAfterRestore() {
        long lease = grant();
        for (String key : List.of("d", "c", "b", "a")) {
            commit("m", Transaction.of(Write.put(key, "x").withLease(lease)));
        }
        commit(
                "m",
                Transaction.of(Write.put("b", "kept"), Write.put("c", "moved").withLease(grant())));
        restart();
        topics.clear();
        apply(LeaseTable.revoke(List.of(lease)));
        assertThat(topics)
                .filteredOn(topic -> topic.startsWith("m/"))
                .containsExactly("m/1/ma", "m/1/md");

        assertThatThrownBy(
                        () ->
                                commit(
                                        "m",
                                        Transaction.of(
                                                Write.delete("b"),
                                                Write.put("a", "x").withLease(lease))))
                .isInstanceOf(NotDone.class)
                .hasMessageContaining("nothing was written");
        assertThat(get("a")).isEmpty();
        assertThat(get("b")).isPresent();
    }

    @Test
    void overwrittenKeyOutlivesItsFormerLease() {
        long lease = grant();
        commit("m", Transaction.of(Write.put("a", "bound").withLease(lease)));
        commit("m", Transaction.of(Write.put("a", "kept")));
        apply(LeaseTable.revoke(List.of(lease)));
        assertThat(get("a")).isPresent();
    }

    @Test
    void unusedNamesLeaveNoState() {
        int emptyBytes = snapshot().size();
        long lease = grant();
        for (int i = 0; i < 20; i++) {
            String name = "name" + i;
            commit(name, Transaction.of(Write.put("a", "x"), Write.put("b", "x").withLease(lease)));
            commit(name, Transaction.of(Write.delete("a")));
            commit("never" + i, Transaction.of(Write.delete("a")));
            apply(CounterTable.add(name, 5));
            apply(CounterTable.add(name, -5));
            take(new RateLimit(name, 5, 1, 1000), 1);
        }
        restart();
        nowMillis += 1000;
        apply(LeaseTable.revoke(List.of(lease)));
        assertThat(snapshot().size()).isEqualTo(emptyBytes);
    }

    @Test
    void bucketKeepsFractionsOfTokens() {
        RateLimit limit = new RateLimit("r", 5, 3, 7);
        assertThat(take(limit, 5)).isZero();
        restart();
        assertThat(take(limit, 1)).isEqualTo(3);
        int granted = 0;
        for (int i = 0; i < 700; i++) {
            nowMillis++;
            granted += take(limit, 1) == 0 ? 1 : 0;
        }
        assertThat(granted).isEqualTo(300);
    }

    @Test
    void extremeLimitsDoNotOverflow() {
        int most = 1_000_000_000;
        long month = Duration.ofDays(31).toMillis();
        RateLimit slow = new RateLimit("r", most, 1, month);
        RateLimit fast = new RateLimit("r", most, most, 1);
        assertThat(take(slow, most)).isZero();
        assertThat(take(fast, most)).isZero();
        nowMillis += 1000 * month;
        assertThat(take(slow, most)).isEqualTo((most - 1000) * month);
        assertThat(take(fast, most)).isZero();
        assertThat(take(fast, 1)).isOne();
    }

    @Test
    void malformedCommandsChangeNothing() {
        Transaction transaction =
                Transaction.when(Compare.absent("z"), Compare.value("y", "1"))
                        .then(Write.delete("a"))
                        .otherwise(Write.put("a", "1"), Write.put("b", "2"));
        for (Payload valid :
                List.of(
                        MapFormat.commit("m", transaction),
                        CounterTable.compareAndSet("c", 0, 1),
                        BucketTable.request(new RateLimit("r", 5, 1, 10), 1))) {
            for (int i = 0; i < valid.size(); i++) {
                assertThat(isRejected(Arrays.copyOf(valid.toByteArray(), i))).isTrue();
                for (int replacement : new int[] {0, 'a', 127, 255}) {
                    byte[] damaged = valid.toByteArray();
                    damaged[i] = (byte) replacement;
                    isRejected(damaged);
                }
            }
            assertThat(isRejected(Arrays.copyOf(valid.toByteArray(), valid.size() + 1))).isTrue();
            assertThat(isRejected(valid.toByteArray())).isFalse();
        }
        restart();
    }

    @Test
    void invalidArgumentsAreExplained() {
        assertThatThrownBy(() -> get("")).hasMessageContaining("empty");
        assertThatThrownBy(() -> get("k".repeat(513))).hasMessageContaining("limited to 512");
        assertThatThrownBy(() -> get(Character.toString(0xd800))).hasMessageContaining("Unicode");
        assertThatThrownBy(() -> commit("m", Transaction.of(Write.put("k", "v".repeat(262_145)))))
                .hasMessageContaining("limited to 262144");
        assertThatThrownBy(() -> Transaction.of(Write.delete("k"), Write.put("k", "")))
                .hasMessageContaining("only once");
        assertThatThrownBy(() -> RateLimit.checkPeriod(Duration.ofNanos(1_500_000)))
                .hasMessageContaining("whole milliseconds");
        assertThatThrownBy(() -> take(new RateLimit("r", 5, 1, 1), 6))
                .hasMessageContaining("from 1 to 5");
    }

    /** Applies a command, and checks that a rejection has no effect. */
    private boolean isRejected(byte[] command) {
        Payload before = snapshot();
        topics.clear();
        try {
            machine.validateProposal(Payload.wrap(command));
        } catch (IllegalArgumentException refused) {
            assertThatThrownBy(() -> apply(Payload.wrap(command))).hasMessage(refused.getMessage());
            assertThat(snapshot()).isEqualTo(before);
            assertThat(topics).isEmpty();
            return true;
        }
        assertThat(snapshot()).isEqualTo(before);
        apply(Payload.wrap(command));
        return false;
    }

    private Payload apply(Payload command) {
        index++;
        return machine.apply(
                new Command(new LogPosition(index, index), nowMillis, command),
                (topic, data) -> topics.add(topic));
    }

    private Transaction.Result commit(String map, Transaction transaction) {
        return MapFormat.result(Wire.body(apply(MapFormat.commit(map, transaction))));
    }

    private Optional<KeyValue> get(String key) {
        return MapFormat.entry(key, machine.query(MapFormat.get("m", key)));
    }

    private long grant() {
        return Wire.body(apply(LeaseTable.grant(Duration.ofSeconds(10)))).asLong();
    }

    /** Returns the milliseconds to wait. */
    private long take(RateLimit limit, int tokens) {
        return Wire.body(apply(BucketTable.request(limit, tokens)))
                .asByteBuffer()
                .getLong(Integer.BYTES);
    }

    private Payload snapshot() {
        return Wire.encode(machine.snapshot()::writeTo);
    }

    private void restart() {
        Payload before = snapshot();
        machine =
                Wire.decode(
                        before,
                        in -> {
                            CoordinationMachine restored = new CoordinationMachine();
                            restored.restore(in);
                            return restored;
                        });
        assertThat(snapshot()).isEqualTo(before);
    }
}
