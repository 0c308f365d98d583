package dev.lockstep.examples.bank;

import java.util.List;

/** A shard's response. */
sealed interface Result {
    /**
     * An account, in cents. The sum of the three amounts always fits in a {@code long}, so a refund
     * or a commit cannot overflow.
     *
     * @param outgoing debited for payments that may still be refunded
     * @param incoming announced by prepared transfers
     */
    record Account(long balance, long outgoing, long incoming) implements Result {
        boolean canReceive(long cents) {
            return cents <= Long.MAX_VALUE - balance - outgoing - incoming;
        }

        Account debit(long cents) {
            return new Account(balance - cents, outgoing + cents, incoming);
        }

        Account settleOutgoing(long cents, boolean paid) {
            return new Account(paid ? balance : balance + cents, outgoing - cents, incoming);
        }

        Account expect(long cents) {
            return new Account(balance, outgoing, incoming + cents);
        }

        Account settleIncoming(long cents, boolean paid) {
            return new Account(paid ? balance + cents : balance, outgoing, incoming - cents);
        }
    }

    enum Status implements Result {
        PREPARED,
        COMMITTING,
        ABORTING,
        SENDING,
        COMPLETED,
        ABORTED,
        REFUNDED,
        INSUFFICIENT_FUNDS,
        NOT_FOUND,
        ID_REUSED;

        boolean inProgress() {
            return this == PREPARED || this == COMMITTING || this == ABORTING || this == SENDING;
        }
    }

    record Progress(Payment payment, Status status) {}

    record Page(List<Progress> payments) implements Result {}
}
