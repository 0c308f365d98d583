package dev.lockstep.examples.bank;

import dev.lockstep.examples.bank.Request.Action;
import dev.lockstep.examples.bank.Request.Step;
import dev.lockstep.examples.bank.Result.Status;
import dev.lockstep.raft.model.LogText;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs two-phase commit. All state is in the payer's shard, so any host can resume a transfer. */
final class TransferCoordinator {
    private static final Logger LOG = LoggerFactory.getLogger(TransferCoordinator.class);

    private final Bank bank;

    TransferCoordinator(Bank bank) {
        this.bank = bank;
    }

    CompletableFuture<Status> resume(Payment transfer, Status status) {
        return switch (status) {
            // Follow the recorded decision: another coordinator may have decided first.
            case PREPARED -> decide(transfer).thenCompose(recorded -> resume(transfer, recorded));
            case COMMITTING -> deliver(Action.COMMIT, transfer);
            case ABORTING -> deliver(Action.ABORT, transfer);
            default -> CompletableFuture.completedFuture(status);
        };
    }

    private CompletableFuture<Status> decide(Payment transfer) {
        return bank.propose(new Step(Action.PREPARE, transfer))
                .exceptionally(
                        failure -> {
                            LOG.warn(
                                    "No vote on {}; aborting: {}",
                                    LogText.escape(transfer.key()),
                                    LogText.escape(failure));
                            return Status.ABORTED;
                        })
                .thenApply(
                        vote ->
                                vote == Status.PREPARED
                                        ? Action.DECIDE_COMMIT
                                        : Action.DECIDE_ABORT)
                .thenCompose(decision -> bank.propose(new Step(decision, transfer)));
    }

    private CompletableFuture<Status> deliver(Action decision, Payment transfer) {
        return bank.propose(new Step(decision, transfer))
                .thenCompose(acknowledged -> bank.propose(new Step(Action.FINISH, transfer)));
    }
}
