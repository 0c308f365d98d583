package dev.lockstep.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.RaftException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.util.concurrent.CompletionException;
import java.util.function.Function;

/** The side of a test program that answers {@link Program#ask}. */
final class Requests {
    /** The prefix that tells a program's replies from its log lines. */
    static final String REPLY = "reply: ";

    static final String DONE = "done";

    private Requests() {}

    /** Replies to the words of each line of standard input, until it ends. */
    static void serve(Function<String[], String> handler) throws IOException {
        var lines = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            try {
                reply(handler.apply(line.split(" ", -1)));
            } catch (CompletionException | RaftException e) {
                RaftException failure = RaftException.in(e);
                reply(
                        (failure instanceof NotDone notDone ? notDone.reason() : "UNKNOWN")
                                + ": "
                                + failure.getMessage());
            }
        }
    }

    static void reply(String text) {
        System.out.println(REPLY + text.replace('\n', ' '));
    }
}
