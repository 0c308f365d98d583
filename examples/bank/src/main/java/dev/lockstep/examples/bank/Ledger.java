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
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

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

    private static final String ACCOUNTS = "account/";
    private static final String OUTGOING = "outgoing/";
    private static final String INCOMING = "incoming/";

    Ledger(Path directory) throws IOException {
        super(CODECS, directory);
    }

    @Override
    protected Result apply(Request request, Command entry, EventSink events) {
        if (request instanceof Open open) {
            if (account(open.account()) == null) {
                put(ACCOUNTS + open.account(), new Account(open.cents(), 0, 0));
            }
            return Status.COMPLETED;
        }
        Step step = (Step) request;
        Payment payment = step.payment();
        return switch (step.action()) {
            case BEGIN -> begin(payment);
            case PREPARE -> prepare(payment);
            case DECIDE_COMMIT -> decide(payment, Status.PREPARED, Status.COMMITTING);
            case DECIDE_ABORT -> decide(payment, Status.PREPARED, Status.ABORTING);
            case COMMIT -> resolve(payment, Status.COMPLETED);
            case ABORT -> resolve(payment, Status.ABORTED);
            case FINISH -> finish(payment);
            case CONFIRM -> decide(payment, Status.SENDING, Status.COMPLETED);
            case REFUND -> decide(payment, Status.SENDING, Status.REFUNDED);
        };
    }

    /** Debits the payer and queues the remaining work in the same transaction. */
    private Status begin(Payment payment) {
        Status status = status(OUTGOING, payment);
        if (status != Status.NOT_FOUND) {
            return status;
        }
        Account payer = account(payment.from());
        if (payer == null || payer.balance() < payment.cents()) {
            return saveOutgoing(
                    payment, payer == null ? Status.ABORTED : Status.INSUFFICIENT_FUNDS);
        }
        put(ACCOUNTS + payment.from(), payer.debit(payment.cents()));
        return saveOutgoing(
                payment, payment.kind() == Kind.PAYOUT ? Status.SENDING : Status.PREPARED);
    }

    /** Records the participant's vote. {@code PREPARED} promises that a commit will succeed. */
    private Status prepare(Payment payment) {
        Status status = status(INCOMING, payment);
        if (status != Status.NOT_FOUND) {
            return status;
        }
        Account payee = account(payment.to());
        if (payee == null || !payee.canReceive(payment.cents())) {
            return save(INCOMING, payment, Status.ABORTED);
        }
        put(ACCOUNTS + payment.to(), payee.expect(payment.cents()));
        return save(INCOMING, payment, Status.PREPARED);
    }

    /** Makes the debit final or reverses it. The first decision in the log wins. */
    private Status decide(Payment payment, Status expected, Status decision) {
        Status status = status(OUTGOING, payment);
        if (status != expected) {
            return status;
        }
        boolean paid = decision == Status.COMMITTING || decision == Status.COMPLETED;
        Account payer = requireNonNull(account(payment.from()));
        put(ACCOUNTS + payment.from(), payer.settleOutgoing(payment.cents(), paid));
        return saveOutgoing(payment, decision);
    }

    /** Applies the coordinator's decision at the participant. */
    private Status resolve(Payment payment, Status outcome) {
        Status status = status(INCOMING, payment);
        boolean paid = outcome == Status.COMPLETED;
        if (status == Status.PREPARED) {
            Account payee = requireNonNull(account(payment.to()));
            put(ACCOUNTS + payment.to(), payee.settleIncoming(payment.cents(), paid));
            return save(INCOMING, payment, outcome);
        }
        // An abort can overtake its prepare, which would then stay in doubt without this record.
        return status == Status.NOT_FOUND && !paid ? save(INCOMING, payment, outcome) : status;
    }

    private Status finish(Payment payment) {
        Status status = status(OUTGOING, payment);
        return switch (status) {
            case COMMITTING -> saveOutgoing(payment, Status.COMPLETED);
            case ABORTING -> saveOutgoing(payment, Status.ABORTED);
            default -> status;
        };
    }

    @Override
    protected Result read(Query query) {
        if (query instanceof GetAccount get) {
            Account account = account(get.name());
            return account == null ? Status.NOT_FOUND : account;
        }
        if (query instanceof ListUnfinished page) {
            return new Page(list(queue(page.kind()), page.afterKey(), PAGE_SIZE, Progress.class));
        }
        return status(OUTGOING, ((GetStatus) query).payment());
    }

    private @Nullable Account account(String name) {
        return get(ACCOUNTS + name, Account.class);
    }

    private Status status(String table, Payment payment) {
        Progress known = get(table + payment.key(), Progress.class);
        if (known == null) {
            return Status.NOT_FOUND;
        }
        return known.payment().equals(payment) ? known.status() : Status.ID_REUSED;
    }

    private Status saveOutgoing(Payment payment, Status status) {
        if (status.inProgress()) {
            save(queue(payment.kind()), payment, status);
        } else {
            delete(queue(payment.kind()) + payment.key());
        }
        return save(OUTGOING, payment, status);
    }

    private Status save(String table, Payment payment, Status status) {
        put(table + payment.key(), new Progress(payment, status));
        return status;
    }

    private static String queue(Kind kind) {
        return kind == Kind.PAYOUT ? "outbox/" : "coordinating/";
    }
}
