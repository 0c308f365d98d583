package dev.lockstep.examples.bank;

import static java.util.Objects.requireNonNull;

import dev.lockstep.raft.node.TypedCommand;

/** A command for a shard. Every command is idempotent, so retries need no session. */
sealed interface Request extends TypedCommand<Result.Status> {
    /** Returns the account whose shard applies this command. */
    String account();

    /** Creates an account unless it exists. */
    record Open(String account, long cents) implements Request {
        public Open {
            Payment.checkName(account);
            if (cents < 0) {
                throw new IllegalArgumentException("the balance must not be negative: " + cents);
            }
        }
    }

    /** One step of a payment. */
    record Step(Action action, Payment payment) implements Request {
        public Step {
            requireNonNull(action, "action");
            requireNonNull(payment, "payment");
        }

        @Override
        public String account() {
            return switch (action) {
                case PREPARE, COMMIT, ABORT -> payment.to();
                case BEGIN, DECIDE_COMMIT, DECIDE_ABORT, FINISH, CONFIRM, REFUND -> payment.from();
            };
        }
    }

    enum Action {
        BEGIN,
        PREPARE,
        DECIDE_COMMIT,
        DECIDE_ABORT,
        COMMIT,
        ABORT,
        FINISH,
        CONFIRM,
        REFUND
    }
}
