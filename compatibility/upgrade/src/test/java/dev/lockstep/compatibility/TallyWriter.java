package dev.lockstep.compatibility;

import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.config.HostConfig;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.RenewingSession;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Keeps commands for a {@link Tally} in flight in one renewing session. The response to its nth
 * command is n only if no command was lost, repeated or reordered. The program exits after any
 * other outcome.
 */
final class TallyWriter {
    private static final int IN_FLIGHT = 8;

    private final RenewingSession<Payload, Payload> session;
    private final AtomicLong acknowledged = new AtomicLong();
    private CompletableFuture<Void> writing = CompletableFuture.completedFuture(null);
    private volatile boolean isStopping;

    TallyWriter(GroupClient group) {
        session = group.renewingSession();
    }

    /** Runs a remote client. Takes a configuration file, and answers requests on standard input. */
    public static void main(String[] arguments) throws IOException {
        try (RaftClient client =
                HostConfig.loader().file(Path.of(arguments[0])).loadClient().build()) {
            var writer = new TallyWriter(client.group(Tally.GROUP));
            Requests.serve(writer::answer);
        }
    }

    /** Handles a request, and returns the number of acknowledged commands. */
    String answer(String[] words) {
        switch (words[0]) {
            case "start-writing" -> start(words[1], Long.parseLong(words[2]));
            case "stop-writing" -> {
                isStopping = true;
                writing.join();
            }
            case "acknowledged" -> {}
            default -> throw new IllegalArgumentException("unknown request " + words[0]);
        }
        return acknowledged.toString();
    }

    private void start(String name, long earlier) {
        acknowledged.set(earlier);
        isStopping = false;
        writing =
                CompletableFuture.runAsync(() -> write(name), task -> new Thread(task).start())
                        .exceptionally(TallyWriter::exit);
    }

    private void write(String name) {
        Queue<CompletableFuture<Payload>> inFlight = new ArrayDeque<>();
        while (!isStopping) {
            inFlight.add(session.propose(Payload.of(name)));
            if (inFlight.size() == IN_FLIGHT) {
                acknowledge(inFlight.remove());
            }
        }
        inFlight.forEach(this::acknowledge);
    }

    private void acknowledge(CompletableFuture<Payload> response) {
        long count = Long.parseLong(response.join().asString());
        long expected = acknowledged.incrementAndGet();
        if (count != expected) {
            throw new AssertionError("command " + expected + " was applied as number " + count);
        }
    }

    private static Void exit(Throwable failure) {
        failure.printStackTrace(System.out);
        Runtime.getRuntime().halt(1);
        return null;
    }
}
