package dev.lockstep.raft.harness.kv;

import dev.lockstep.raft.harness.history.Request;
import dev.lockstep.raft.harness.history.Response;
import dev.lockstep.raft.harness.workload.Workloads;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Protocol.Command;

/** One bank of the bank workload. Each account is a key; a missing key has its opening balance. */
final class KvBank {
    private static final List<String> OPENING = List.of(Workloads.bank().initial().split(" ", -1));

    private final Jedis jedis;
    private final String[] accounts;

    KvBank(Jedis jedis, String name) {
        this.jedis = jedis;
        accounts =
                IntStream.range(0, OPENING.size())
                        .mapToObj(i -> name + ":" + i)
                        .toArray(String[]::new);
    }

    Response invoke(Request request) {
        if (request.isRead()) {
            return Response.ok(String.join(" ", balances()));
        }
        int[] arguments = request.arguments().stream().mapToInt(Integer::parseInt).toArray();
        return transfer(arguments[0], arguments[1], arguments[2]);
    }

    private List<String> balances() {
        List<String> stored = jedis.mget(accounts);
        return IntStream.range(0, accounts.length)
                .mapToObj(i -> Objects.requireNonNullElse(stored.get(i), OPENING.get(i)))
                .toList();
    }

    /** Writes computed balances instead of increments, so that only WATCH prevents lost updates. */
    private Response transfer(int from, int to, int amount) {
        jedis.sendCommand(Command.WATCH, accounts[from], accounts[to]);
        List<String> balances = balances();
        long debited = Long.parseLong(balances.get(from)) - amount;
        long credited = Long.parseLong(balances.get(to)) + amount;
        if (debited < 0) {
            jedis.sendCommand(Command.UNWATCH);
            return Response.ok("declined");
        }
        // Not pipelined: after a refused MULTI, the writes would run outside a transaction.
        jedis.sendCommand(Command.MULTI);
        jedis.sendCommand(Command.SET, accounts[from], Long.toString(debited));
        jedis.sendCommand(Command.SET, accounts[to], Long.toString(credited));
        return jedis.sendCommand(Command.EXEC) == null
                ? Response.failed("a watched account changed")
                : Response.ok(Long.toString(debited));
    }
}
