package dev.lockstep.raft.harness.workload;

import dev.lockstep.raft.harness.history.Call;
import dev.lockstep.raft.harness.history.HistoryWriter;
import dev.lockstep.raft.harness.history.Request;
import dev.lockstep.raft.harness.history.Response;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/** Writes a linearizable history of ten busy clients. Some timed-out writes take effect late. */
final class GeneratedHistory {
    private static final int CLIENTS = 10;

    private GeneratedHistory() {}

    static void write(Path file, int operations, double unknownShare) throws IOException {
        RandomGenerator random = new SplittableRandom(1);
        MemoryStore store = new MemoryStore();
        List<RequestGenerator> generators =
                Workloads.all().stream().map(RequestGenerator::new).toList();
        Queue<Request> late = new ArrayDeque<>();
        long now = 0;
        try (HistoryWriter history = new HistoryWriter(file)) {
            for (int done = 0; done < operations; done += CLIENTS, now += 100) {
                RequestGenerator generator = generators.get(random.nextInt(generators.size()));
                List<Request> concurrent = new ArrayList<>();
                for (int client = 0; client < CLIENTS; client++) {
                    boolean writes = client % 2 == 0 && random.nextDouble() < 0.7;
                    concurrent.add(
                            random.nextInt(client + 1),
                            writes ? generator.nextWrite(random) : generator.nextRead(random));
                }
                for (int client = 0; client < CLIENTS; client++) {
                    Request request = concurrent.get(client);
                    Response response =
                            random.nextDouble() < unknownShare
                                    ? Response.unknown("timeout")
                                    : store.invoke(request);
                    if (!response.isOk() && random.nextBoolean()) {
                        late.add(request);
                    }
                    generator.completed(request, response);
                    history.write(
                            new Call(
                                    client,
                                    "n1",
                                    request,
                                    response,
                                    now + random.nextInt(40),
                                    now + random.nextInt(50, 90),
                                    false));
                }
                if (!late.isEmpty() && random.nextBoolean()) {
                    store.invoke(late.remove());
                }
            }
            for (RequestGenerator generator : generators) {
                for (Request read : generator.finalReads()) {
                    history.write(
                            new Call(CLIENTS, "n1", read, store.invoke(read), now, now + 1, true));
                    now += 2;
                }
            }
        }
    }
}
