package dev.lockstep.examples.bank;

import static java.util.Objects.requireNonNull;

import dev.lockstep.examples.bank.Payment.Kind;
import dev.lockstep.examples.bank.Query.GetAccount;
import dev.lockstep.examples.bank.Query.GetStatus;
import dev.lockstep.examples.bank.Query.ListUnfinished;
import dev.lockstep.examples.bank.Request.Open;
import dev.lockstep.examples.bank.Request.Step;
import dev.lockstep.examples.bank.Result.Account;
import dev.lockstep.examples.bank.Result.Page;
import dev.lockstep.examples.bank.Result.Progress;
import dev.lockstep.examples.bank.Result.Status;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.rocksdb.ReadView;
import dev.lockstep.raft.rocksdb.RocksStateMachine;
import dev.lockstep.raft.rocksdb.Row;
import dev.lockstep.raft.rocksdb.Table;
import dev.lockstep.raft.rocksdb.Transaction;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Path;

/**
 * The state machine of one shard. It coordinates the payments from its accounts and participates in
 * the transfers to them.
 *
 * <p>A step takes effect only in the status that it expects, and always returns the recorded
 * status. A status never goes back, so late and duplicate steps are harmless.
 */
final class Ledger extends RocksStateMachine<Request, Query, Result> {
    static final Codecs<Request, Query, Result> CODECS =
            new Codecs<>(
                    Json.codec(Request.class), Json.codec(Query.class), Json.codec(Result.class));
    static final int PAGE_SIZE = 100;

    private static final Table<String, Account> ACCOUNTS = table("account", Account.class);
    private static final Table<String, Progress> OUTGOING = table("outgoing", Progress.class);
    private static final Table<String, Progress> INCOMING = table("incoming", Progress.class);
    private static final Table<String, Progress> OUTBOX = table("outbox", Progress.class);
    private static final Table<String, Progress> COORDINATING =
            table("coordinating", Progress.class);

    Ledger(Path directory) {
        super(CODECS, directory);
    }

    @Override
    public void restore(DataInputStream snapshot) throws IOException {
        var in = new DataInputStream(new BufferedInputStream(snapshot));
        if (Migration.isOldSnapshot(in)) {
            Migration.restoreSnapshot(in, this);
        } else {
            super.restore(in);
        }
    }

    @Override
    protected Result apply(Request request, Transaction tx) {
        return switch (request) {
            case Open open -> open(tx, open);
            case Step step -> step(tx, step);
        };
    }

    private static Status open(Transaction tx, Open open) {
        if (tx.get(ACCOUNTS, open.account()) == null) {
            tx.put(ACCOUNTS, open.account(), new Account(open.cents(), 0, 0));
        }
        return Status.COMPLETED;
    }

    private static Status step(Transaction tx, Step step) {
        Payment payment = step.payment();
        return switch (step.action()) {
            case BEGIN -> begin(tx, payment);
            case PREPARE -> prepare(tx, payment);
            case DECIDE_COMMIT -> decide(tx, payment, Status.PREPARED, Status.COMMITTING);
            case DECIDE_ABORT -> decide(tx, payment, Status.PREPARED, Status.ABORTING);
            case COMMIT -> resolve(tx, payment, Status.COMPLETED);
            case ABORT -> resolve(tx, payment, Status.ABORTED);
            case FINISH -> finish(tx, payment);
            case CONFIRM -> decide(tx, payment, Status.SENDING, Status.COMPLETED);
            case REFUND -> decide(tx, payment, Status.SENDING, Status.REFUNDED);
        };
    }

    /** Debits the payer and queues the remaining work in the same transaction. */
    private static Status begin(Transaction tx, Payment payment) {
        Status status = status(tx, OUTGOING, payment);
        if (status != Status.NOT_FOUND) {
            return status;
        }
        Account payer = tx.get(ACCOUNTS, payment.from());
        if (payer == null || payer.balance() < payment.cents()) {
            return saveOutgoing(
                    tx, payment, payer == null ? Status.ABORTED : Status.INSUFFICIENT_FUNDS);
        }
        tx.put(ACCOUNTS, payment.from(), payer.debit(payment.cents()));
        return saveOutgoing(
                tx, payment, payment.kind() == Kind.PAYOUT ? Status.SENDING : Status.PREPARED);
    }

    /** Records the participant's vote. {@code PREPARED} promises that a commit will succeed. */
    private static Status prepare(Transaction tx, Payment payment) {
        Status status = status(tx, INCOMING, payment);
        if (status != Status.NOT_FOUND) {
            return status;
        }
        Account payee = tx.get(ACCOUNTS, payment.to());
        if (payee == null || !payee.canReceive(payment.cents())) {
            return save(tx, INCOMING, payment, Status.ABORTED);
        }
        tx.put(ACCOUNTS, payment.to(), payee.expect(payment.cents()));
        return save(tx, INCOMING, payment, Status.PREPARED);
    }

    /** Makes the debit final or reverses it. The first decision in the log wins. */
    private static Status decide(
            Transaction tx, Payment payment, Status expected, Status decision) {
        Status status = status(tx, OUTGOING, payment);
        if (status != expected) {
            return status;
        }
        boolean paid = decision == Status.COMMITTING || decision == Status.COMPLETED;
        Account payer = requireNonNull(tx.get(ACCOUNTS, payment.from()));
        tx.put(ACCOUNTS, payment.from(), payer.settleOutgoing(payment.cents(), paid));
        return saveOutgoing(tx, payment, decision);
    }

    /** Applies the coordinator's decision at the participant. */
    private static Status resolve(Transaction tx, Payment payment, Status outcome) {
        Status status = status(tx, INCOMING, payment);
        boolean paid = outcome == Status.COMPLETED;
        if (status == Status.PREPARED) {
            Account payee = requireNonNull(tx.get(ACCOUNTS, payment.to()));
            tx.put(ACCOUNTS, payment.to(), payee.settleIncoming(payment.cents(), paid));
            return save(tx, INCOMING, payment, outcome);
        }
        // An abort can overtake its prepare, which would then stay in doubt without this record.
        return status == Status.NOT_FOUND && !paid ? save(tx, INCOMING, payment, outcome) : status;
    }

    private static Status finish(Transaction tx, Payment payment) {
        Status status = status(tx, OUTGOING, payment);
        return switch (status) {
            case COMMITTING -> saveOutgoing(tx, payment, Status.COMPLETED);
            case ABORTING -> saveOutgoing(tx, payment, Status.ABORTED);
            default -> status;
        };
    }

    @Override
    protected Result read(Query query, ReadView view) {
        return switch (query) {
            case GetAccount get -> {
                Account account = view.get(ACCOUNTS, get.name());
                yield account == null ? Status.NOT_FOUND : account;
            }
            case ListUnfinished page ->
                    new Page(
                            view.scan(queue(page.kind()), page.afterKey() + "\0", null)
                                    .limit(PAGE_SIZE)
                                    .map(Row::value)
                                    .toList());
            case GetStatus(Payment payment) -> status(view, OUTGOING, payment);
        };
    }

    private static Status status(ReadView view, Table<String, Progress> table, Payment payment) {
        Progress known = view.get(table, payment.key());
        if (known == null) {
            return Status.NOT_FOUND;
        }
        return known.payment().equals(payment) ? known.status() : Status.ID_REUSED;
    }

    private static Status saveOutgoing(Transaction tx, Payment payment, Status status) {
        if (status.inProgress()) {
            save(tx, queue(payment.kind()), payment, status);
        } else {
            tx.delete(queue(payment.kind()), payment.key());
        }
        return save(tx, OUTGOING, payment, status);
    }

    private static Status save(
            Transaction tx, Table<String, Progress> table, Payment payment, Status status) {
        tx.put(table, payment.key(), new Progress(payment, status));
        return status;
    }

    private static Table<String, Progress> queue(Kind kind) {
        return kind == Kind.PAYOUT ? OUTBOX : COORDINATING;
    }

    private static <V> Table<String, V> table(String name, Class<V> type) {
        return Table.of(name, Table.STRING, Json.recordCodec(type));
    }
}
