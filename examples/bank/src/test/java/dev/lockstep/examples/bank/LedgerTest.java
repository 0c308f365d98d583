package dev.lockstep.examples.bank;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.examples.bank.Payment.Kind;
import dev.lockstep.examples.bank.Query.GetAccount;
import dev.lockstep.examples.bank.Request.Action;
import dev.lockstep.examples.bank.Request.Open;
import dev.lockstep.examples.bank.Request.Step;
import dev.lockstep.examples.bank.Result.Account;
import dev.lockstep.examples.bank.Result.Status;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.Note;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.RocksDB;

class LedgerTest {
    private static final Payment TRANSFER = new Payment(Kind.TRANSFER, "t", "ada", "bob", 30);
    private static final Note NOTE = new Note(0, Payload.of("position"));

    @TempDir Path directory;
    private Ledger ledger;

    @BeforeEach
    void open() throws IOException {
        ledger = new Ledger(directory);
        ledger.open();
        apply(new Open("ada", 100));
        apply(new Open("bob", 0));
    }

    @AfterEach
    void close() {
        ledger.close();
    }

    @Test
    void paymentIdIsUsedOnce() {
        step(Action.BEGIN, TRANSFER);
        assertThat(step(Action.BEGIN, TRANSFER)).isEqualTo(Status.PREPARED);
        assertThat(step(Action.BEGIN, new Payment(Kind.PAYOUT, "t", "ada", "bob", 30)))
                .isEqualTo(Status.ID_REUSED);
        assertThat(account("ada")).isEqualTo(new Account(70, 30, 0));
        Payment large = new Payment(Kind.TRANSFER, "u", "ada", "bob", 71);
        assertThat(step(Action.BEGIN, large)).isEqualTo(Status.INSUFFICIENT_FUNDS);
        step(Action.DECIDE_ABORT, TRANSFER);
        assertThat(step(Action.BEGIN, large)).isEqualTo(Status.INSUFFICIENT_FUNDS);
    }

    @Test
    void prepareAfterAbortReservesNothing() {
        step(Action.ABORT, TRANSFER);
        assertThat(step(Action.PREPARE, TRANSFER)).isEqualTo(Status.ABORTED);
        assertThat(account("bob")).isEqualTo(new Account(0, 0, 0));
    }

    @Test
    void pendingCreditsAndRefundsCannotOverflow() {
        apply(new Open("rich", Long.MAX_VALUE - 5));
        Payment payout = new Payment(Kind.PAYOUT, "p", "rich", "shop", 50);
        Payment fits = new Payment(Kind.TRANSFER, "a", "ada", "rich", 5);
        step(Action.BEGIN, payout);
        step(Action.PREPARE, fits);
        assertThat(step(Action.PREPARE, new Payment(Kind.TRANSFER, "b", "ada", "rich", 1)))
                .isEqualTo(Status.ABORTED);
        step(Action.COMMIT, fits);
        step(Action.REFUND, payout);
        assertThat(account("rich")).isEqualTo(new Account(Long.MAX_VALUE, 0, 0));
    }

    @Test
    void malformedCommandsAreRefused() {
        String valid = Ledger.CODECS.commands().encode(new Step(Action.BEGIN, TRANSFER)).asString();
        ledger.validateProposal(Payload.of(valid));
        for (String bad :
                List.of(
                        "",
                        "Open",
                        "Open null",
                        "Open {}",
                        "Step {}",
                        valid.replace("30", "-30"),
                        valid.replace("30", "1e30"),
                        valid.replace("ada", "a/b"),
                        valid.replace("BEGIN", "OTHER"))) {
            assertThatThrownBy(() -> ledger.validateProposal(Payload.of(bad)), "%s", bad)
                    .isInstanceOf(RuntimeException.class);
        }
    }

    @Test
    void reopeningKeepsOnlyCommittedChanges() throws IOException {
        ledger.commit(List.of(NOTE, new Note(2, Payload.of("removed"))));
        ledger.commit(List.of(new Note(2, null)));
        step(Action.BEGIN, TRANSFER);
        assertThat(reopen()).containsExactly(NOTE);
        assertThat(account("ada")).isEqualTo(new Account(100, 0, 0));
    }

    @Test
    void plainDatabaseOfAnEarlierBankIsRefused(@TempDir Path old) throws Exception {
        RocksDB.open(old.toString()).close();
        try (Ledger upgraded = new Ledger(old)) {
            assertThatThrownBy(upgraded::open).hasMessageContaining("was not changed");
        }
    }

    private List<Note> reopen() throws IOException {
        ledger.close();
        ledger = new Ledger(directory);
        return ledger.open();
    }

    private Result apply(Request request) {
        Command command =
                new Command(new LogPosition(1, 1), 0, Ledger.CODECS.commands().encode(request));
        return Ledger.CODECS.results().decode(ledger.apply(command));
    }

    private Result step(Action action, Payment payment) {
        return apply(new Step(action, payment));
    }

    private Result account(String name) {
        return Ledger.CODECS
                .results()
                .decode(ledger.query(Ledger.CODECS.queries().encode(new GetAccount(name))));
    }
}
