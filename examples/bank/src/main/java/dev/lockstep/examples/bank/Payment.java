package dev.lockstep.examples.bank;

import static java.util.Objects.requireNonNull;

import java.util.regex.Pattern;

/**
 * An order to move money.
 *
 * @param id chosen by the client, and unique among the payments from one account
 * @param to an account for a transfer, or an external recipient for a payout
 */
record Payment(Kind kind, String id, String from, String to, long cents) {
    enum Kind {
        TRANSFER,
        PAYOUT
    }

    private static final Pattern NAME = Pattern.compile("[\\w-]{1,64}");

    Payment {
        requireNonNull(kind, "kind");
        checkName(id);
        checkName(from);
        checkName(to);
        if (cents <= 0) {
            throw new IllegalArgumentException("the amount must be positive: " + cents);
        }
    }

    /** Returns the idempotency key, which is unique in the bank. */
    String key() {
        return from + "/" + id;
    }

    static void checkName(String name) {
        if (!NAME.matcher(name).matches()) {
            throw new IllegalArgumentException(
                    "invalid name '" + name + "': use 1 to 64 letters, digits, _ or -");
        }
    }
}
