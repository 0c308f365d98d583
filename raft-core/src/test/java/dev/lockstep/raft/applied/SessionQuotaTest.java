package dev.lockstep.raft.applied;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.applied.SessionResponse.Outcome;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SessionCommand;
import dev.lockstep.raft.model.SessionId;
import java.util.OptionalLong;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Applies each entry to a replica that retains every result and to one with little memory. */
class SessionQuotaTest {
    private final AppliedState state = new AppliedState();
    private final Memory memory = new Memory();
    private final AppliedState small = new AppliedState(memory);
    private long index;
    private int runs;
    private int runsOnSmall;
    private SessionResponse answerOfSmall;

    private static final class Memory implements ResultMemory {
        long held;

        @Override
        public boolean tryRetain(int size) {
            boolean fits = held + size <= 1500;
            held += fits ? size : 0;
            return fits;
        }

        @Override
        public void release(int size) {
            held -= size;
        }
    }

    private Payload result(Payload size) {
        byte[] bytes = new byte[(int) size.asLong()];
        new Random(index).nextBytes(bytes);
        return Payload.wrap(bytes);
    }

    private SessionResponse apply(EntryKind kind, Payload payload) {
        Entry entry = new Entry(1, ++index, kind, 0, payload);
        Payload answer =
                state.apply(
                        entry,
                        size -> {
                            runs++;
                            return result(size);
                        });
        answerOfSmall =
                SessionResponse.decode(
                        small.apply(
                                entry,
                                size -> {
                                    runsOnSmall++;
                                    return result(size);
                                }));
        assertThat(runsOnSmall).isEqualTo(runs);
        assertThat(small.sessionBytes()).isEqualTo(state.sessionBytes());
        assertThat(small.hash(OptionalLong.empty())).isEqualTo(state.hash(OptionalLong.empty()));
        return SessionResponse.decode(answer);
    }

    private SessionResponse change(SessionChange change) {
        return apply(EntryKind.SESSION, change.encode());
    }

    private SessionResponse limit(long bytes) {
        return apply(EntryKind.SESSION_QUOTA, Payload.of(bytes));
    }

    private SessionId open(long nonce) {
        return new SessionId(
                change(new SessionChange.Open(nonce, 100, 100, 1000)).response().asLong(), nonce);
    }

    private SessionResponse command(SessionId session, long sequence, long lowest, int resultSize) {
        return apply(
                EntryKind.SESSION_COMMAND,
                SessionCommandFormat.encode(
                        new SessionCommand(session, sequence, lowest, Payload.of(resultSize))));
    }

    @Test
    void quotaRefusesNewCommandsButServesRetries() {
        SessionId session = open(1);
        limit(2000);
        SessionResponse first = command(session, 1, 1, 1000);
        command(session, 2, 1, 1000);
        assertThat(command(session, 3, 1, 1).outcome()).isEqualTo(Outcome.FULL);
        assertThat(command(open(2), 1, 1, 1).outcome()).isEqualTo(Outcome.FULL);
        assertThat(command(session, 1, 1, 1000)).isEqualTo(first);
        assertThat(runs).isEqualTo(2);
        assertThat(command(session, 3, 3, 1).outcome()).isEqualTo(Outcome.DONE);
    }

    @Test
    void noEntryThatOlderVersionsSkipSetsAQuota() {
        open(1);
        for (byte code = 5; code < 20; code++) {
            Payload unknown = Payload.wrap(new byte[] {code, 0, 0, 0, 0, 0, 0, 8, 0});
            assertThat(apply(EntryKind.SESSION, unknown).outcome()).isEqualTo(Outcome.MALFORMED);
        }
        assertThat(limit(0).outcome()).isEqualTo(Outcome.MALFORMED);
        assertThat(state.sessionQuotaBytes()).isZero();
    }

    @Test
    void quotaLeavesEverySessionOneCommandWithASmallResult() {
        SessionId greedy = open(1);
        limit(2000);
        long sequence = 1;
        while (command(greedy, sequence, 1, 10).outcome() == Outcome.DONE) {
            sequence++;
        }
        assertThat(state.sessionBytes()).isBetween(2000L, 2200L);
        SessionId other = open(2);
        assertThat(command(other, 1, 1, 10).outcome()).isEqualTo(Outcome.DONE);
        assertThat(command(other, 2, 1, 10).outcome()).isEqualTo(Outcome.FULL);
        assertThat(command(other, 2, 2, 10).outcome()).isEqualTo(Outcome.DONE);
    }

    @Test
    void openSessionsCountTowardsTheQuota() {
        open(1);
        limit(2 * Session.HEAP_BYTES);
        open(2);
        assertThat(change(new SessionChange.Open(3, 100, 100, 1000)).outcome())
                .isEqualTo(Outcome.TOO_MANY_SESSIONS);
    }

    @Test
    void quotaLastsUntilTheLastSessionEnds() {
        limit(2000);
        assertThat(state.sessionQuotaBytes()).as("without sessions").isZero();
        SessionId first = open(1);
        SessionId second = open(2);
        limit(2000);
        assertThat(limit(0).outcome()).isEqualTo(Outcome.MALFORMED);
        change(new SessionChange.Close(first));
        assertThat(state.sessionQuotaBytes()).isEqualTo(2000);
        change(new SessionChange.Close(second));
        assertThat(state.sessionQuotaBytes()).isZero();
    }

    @Test
    void replicasWithDifferentQuotasHaveDifferentHashes() {
        SessionTable table = new SessionTable();
        Payload open = new SessionChange.Open(1, 100, 100, 1000).encode();
        table.change(new Entry(1, 1, EntryKind.SESSION, 0, open));
        long withoutQuota = table.hash();
        table.quotaBytes(2000);
        assertThat(table.hash()).isNotEqualTo(withoutQuota);
    }

    @Test
    void snapshotHasTheNewFormatOnlyWhileThereIsAQuota() {
        SessionId session = open(1);
        command(session, 1, 1, 5000);
        assertThat(state.save().byteAt(0)).isEqualTo((byte) 1);
        limit(2000);
        assertThat(state.save().byteAt(0)).isEqualTo((byte) 2);

        AppliedState restored = new AppliedState();
        restored.restore(state.save());
        assertThat(restored.sessionQuotaBytes()).isEqualTo(2000);
        assertThat(restored.save()).isEqualTo(state.save());

        change(new SessionChange.Close(session));
        assertThat(state.save().byteAt(0)).isEqualTo((byte) 1);
        assertThat(state.sessionBytes()).isZero();
    }

    @Test
    void discardedResultIsReturnedOnceAndItsCommandNeverRunsAgain() {
        SessionId session = open(1);
        for (int sequence = 1; sequence <= 50; sequence++) {
            assertThat(command(session, sequence, 1, 1000 + sequence)).isEqualTo(answerOfSmall);
        }
        assertThat(command(session, 1, 1, 0)).isEqualTo(answerOfSmall);
        command(session, 2, 1, 0);
        assertThat(answerOfSmall.outcome()).isEqualTo(Outcome.FORGOTTEN);
        assertThat(runs).isEqualTo(50);

        AppliedState restored = new AppliedState();
        restored.restore(small.save());
        assertThat(restored.hash(OptionalLong.empty())).isEqualTo(state.hash(OptionalLong.empty()));
        assertThat(restored.sessionBytes()).isEqualTo(state.sessionBytes());

        small.restore(state.save());
        assertThat(memory.held).isEqualTo(1002);
        change(new SessionChange.KeepAlive(session, 51));
        assertThat(memory.held).isZero();
    }
}
