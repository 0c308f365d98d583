package com.example.inventory;

import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.model.SessionCommand;
import dev.lockstep.raft.model.SessionId;
import dev.lockstep.raft.model.Stamped;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.spi.ReadLevel;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ThreadLocalRandom;

/** Samples of proposals, reads and retries. */
final class Requests {
    private Requests() {}

    static CompletableFuture<String> addApples(RaftGroup group) {
        Codec<String> text = Codec.of(Payload::of, Payload::asString);
        var inventory = group.typed(new Codecs<>(text, text, text));
        return inventory.propose("apple 5");
    }

    static Payload readOwnWrite(RaftGroup writer, RaftGroup reader, Payload change, Payload query) {
        Stamped written = writer.proposeStamped(change).join();
        return reader.read(query, ReadLevel.sequential(written.index())).join();
    }

    static Payload proposeWithBackoff(RaftGroup group, Payload command)
            throws InterruptedException {
        for (int attempt = 1; ; attempt++) {
            try {
                return group.propose(command).join();
            } catch (CompletionException e) {
                if (attempt == 5 || !(RaftException.in(e) instanceof Overloaded overloaded)) {
                    throw e;
                }
                long millis = overloaded.retryAfter().toMillis() + 1;
                Thread.sleep(ThreadLocalRandom.current().nextLong(millis, 2 * millis));
            }
        }
    }

    static void proposeAll(RaftGroup group, List<Payload> commands) {
        try (var session = group.renewingSession()) {
            for (Payload command : commands) {
                session.propose(command).join();
            }
        }
    }

    static Payload submit(RaftGroup group, SessionId session, long sequence, Payload command) {
        long lowestUnanswered = sequence; // this client sends one command at a time
        var numbered = new SessionCommand(session, sequence, lowestUnanswered, command);
        return group.proposeOnce(numbered).join();
    }
}
