package dev.lockstep.raft.harness.workload;

import dev.lockstep.raft.harness.history.Request;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Transfers between accounts. The whole bank is one object, so its history is linearizable only if
 * the transfers are strictly serializable.
 */
final class BankWorkload extends StandardWorkload {
    /** With three accounts, any two concurrent transfers conflict. */
    private static final int ACCOUNTS = 3;

    private static final int OPENING_BALANCE = 1000;

    BankWorkload() {
        super("bank", String.join(" ", Collections.nCopies(ACCOUNTS, "" + OPENING_BALANCE)));
    }

    @Override
    public Request write(String key, int number, String lastRead, RandomGenerator random) {
        int from = random.nextInt(ACCOUNTS);
        int to = (from + random.nextInt(1, ACCOUNTS)) % ACCOUNTS;
        // A new bank covers every amount, so a service cannot pass by declining everything.
        int amount = random.nextInt(1, OPENING_BALANCE);
        return Request.of(name(), key, "transfer", "" + from, "" + to, "" + amount);
    }

    @Override
    public @Nullable String apply(String state, Request write, @Nullable String result) {
        List<String> arguments = arguments(write, "transfer", 3);
        int from = account(arguments.get(0));
        int to = account(arguments.get(1));
        long amount = integer(arguments.get(2));
        long[] balances =
                Arrays.stream(state.split(" ", -1)).mapToLong(StandardWorkload::integer).toArray();
        if (balances[from] < amount) {
            return allows(result, "declined") ? state : null;
        }
        balances[from] -= amount;
        balances[to] += amount;
        return allows(result, balances[from])
                ? Arrays.stream(balances).mapToObj(Long::toString).collect(Collectors.joining(" "))
                : null;
    }

    private static int account(String text) {
        long account = integer(text);
        if (account < 0 || account >= ACCOUNTS) {
            throw new IllegalArgumentException(
                    "account " + text + " must be 0 to " + (ACCOUNTS - 1));
        }
        return (int) account;
    }
}
