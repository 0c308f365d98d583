package dev.lockstep.checks.calls;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.shards.ShardClient;
import dev.lockstep.raft.shards.ShardSession;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** One way to propose a command. */
record Way(Kind kind, View view, boolean remote) {
    private static final Codec<Payload> RAW = Codec.of(payload -> payload, payload -> payload);
    private static final Codecs<Payload, Payload, Payload> CODECS = new Codecs<>(RAW, RAW, RAW);

    enum Kind {
        PLAIN,
        SESSION,
        RENEWING,
        /** A renewing session that has not opened yet. */
        UNOPENED
    }

    enum View {
        BYTES,
        TYPED,
        SHARDED
    }

    static List<Way> all() {
        List<Way> all = new ArrayList<>();
        for (Kind kind : Kind.values()) {
            for (View view : View.values()) {
                all.add(new Way(kind, view, false));
                all.add(new Way(kind, view, true));
            }
        }
        all.removeIf(way -> way.kind == Kind.SESSION && way.view == View.TYPED); // no such session
        return all;
    }

    /** Returns whether commands beyond the session's window are refused, and do not wait. */
    boolean refusesBeyondWindow() {
        return kind == Kind.SESSION && view != View.SHARDED;
    }

    Function<Payload, CompletableFuture<Payload>> connect(GroupClient group) {
        if (view == View.SHARDED) {
            ShardClient shards = ShardClient.of(name -> group, "set", 1);
            if (kind == Kind.PLAIN) {
                return command -> shards.forKey("key").propose(command);
            } else if (kind == Kind.RENEWING) {
                return shards.typed(CODECS).forKey("key").renewingSession()::propose;
            }
            ShardSession<Payload, Payload> session = shards.openSession();
            return command -> session.propose("key", command);
        }
        boolean typed = view == View.TYPED;
        return switch (kind) {
            case PLAIN -> typed ? group.typed(CODECS)::propose : group::propose;
            case SESSION -> group.openSession().join()::propose;
            case RENEWING, UNOPENED ->
                    typed
                            ? group.typed(CODECS).renewingSession()::propose
                            : group.renewingSession()::propose;
        };
    }

    @Override
    public String toString() {
        return (kind + "-" + view + (remote ? "-remote" : "-local")).toLowerCase(Locale.ROOT);
    }
}
