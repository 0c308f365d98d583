package dev.lockstep.examples.bank;

import dev.lockstep.examples.bank.Query.GetAccount;
import dev.lockstep.examples.bank.Query.GetStatus;
import dev.lockstep.examples.bank.Request.Action;
import dev.lockstep.examples.bank.Request.Open;
import dev.lockstep.examples.bank.Request.Step;
import dev.lockstep.examples.bank.Result.Account;
import dev.lockstep.examples.bank.Result.Status;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.TypedClient;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Routes calls to shards. It is thread-safe, and any call that fails can be repeated. */
class Bank {
    private final Placement placement = new Placement(Placement.SHARDS);
    private final Function<String, GroupClient> groups;

    Bank(Function<String, GroupClient> groups) {
        this.groups = groups;
    }

    CompletableFuture<Status> open(String account, long cents) {
        return propose(new Open(account, cents));
    }

    /** Starts a payment, or returns its status if it has started. The bank does the other steps. */
    CompletableFuture<Status> submit(Payment payment) {
        return propose(new Step(Action.BEGIN, payment));
    }

    CompletableFuture<Status> status(Payment payment) {
        return shard(payment.from()).query(new GetStatus(payment));
    }

    CompletableFuture<Optional<Account>> account(String name) {
        return shard(name)
                .read(new GetAccount(name))
                .thenApply(r -> r instanceof Account found ? Optional.of(found) : Optional.empty());
    }

    CompletableFuture<Status> propose(Request request) {
        return shard(request.account()).execute(request);
    }

    String shardOf(String account) {
        return placement.shardOf(account);
    }

    private TypedClient<Request, Query, Result> shard(String account) {
        return groups.apply(shardOf(account)).typed(Ledger.CODECS);
    }
}
