package dev.lockstep.raft.benchmarks.coordination;

import dev.lockstep.raft.benchmarks.process.RequestLoop;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** The main class of a server or of the clients' process. */
public final class Worker {
    /** Asks for the {@link Result} of a workload. */
    record Request(String workload, long millis) {}

    static final String EXCLUSION = "exclusion";

    /** Lets each client lock and unlock once, at different times. */
    static final String FIRST_LOCKS = "first-locks";

    /** Asks a server for the number of its syncs, instead of a {@link Result}. */
    static final String SYNCS = "syncs";

    /** The time between two keep-alives of a Lockstep client: a fifth of the default TTL. */
    static final Duration KEEP_ALIVE_PERIOD = Duration.ofSeconds(2);

    private Worker() {}

    /** Arguments: system, ports, and then "server INDEX" or "clients THREADS CONNECTIONS". */
    public static void main(String[] arguments) throws Exception {
        RequestLoop.serve(Request.class, () -> start(arguments));
    }

    private static RequestLoop.Handler<Request> start(String[] arguments) throws Exception {
        Adapter adapter = Product.valueOf(arguments[0]).adapter();
        List<Ports> servers = Ports.parse(arguments[1]);
        int number = Integer.parseInt(arguments[3]);
        if (arguments[2].equals("clients")) {
            int connections = Integer.parseInt(arguments[4]);
            var workloads = clientWorkloads(adapter, servers, number, connections);
            return request -> run(workloads, request);
        }
        Adapter.Server server = adapter.serve(number, servers, Path.of("data").toAbsolutePath());
        var workloads = serverWorkloads(adapter, servers, server, number);
        return request ->
                request.workload().equals(SYNCS)
                        ? server.syncs().getAsLong()
                        : run(workloads, request);
    }

    private static Result run(Map<String, Workload> workloads, Request request) throws Exception {
        Window window = new Window(Duration.ofMillis(request.millis()), System::nanoTime);
        Objects.requireNonNull(workloads.get(request.workload())).run(window);
        return window.result();
    }

    private static Map<String, Workload> serverWorkloads(
            Adapter adapter, List<Ports> servers, Adapter.Server server, int index) {
        var onMember = new MemberWorkloads(server, index, () -> adapter.connect(servers));
        Map<String, Workload> workloads = new HashMap<>(server.ownWorkloads());
        MemberWorkloads.NAMES.forEach(
                name -> workloads.put(name, window -> onMember.run(name, window)));
        return workloads;
    }

    private static Map<String, Workload> clientWorkloads(
            Adapter adapter, List<Ports> servers, int threads, int connections) throws Exception {
        List<Adapter.Client> clients = new ArrayList<>();
        for (int i = 0; i < connections; i++) {
            clients.add(adapter.connect(servers));
        }
        List<Adapter.Mutex> separate = new ArrayList<>();
        List<Adapter.Mutex> shared = new ArrayList<>();
        for (int i = 0; i < threads; i++) {
            separate.add(clients.get(i % connections).mutex("lock-" + i));
            shared.add(clients.get(i % connections).mutex("shared"));
        }
        Map<String, Workload> workloads = new HashMap<>(adapter.ownWorkloads(servers));
        // An empty critical section would hide most overlaps.
        workloads.put(EXCLUSION, new LockWorkload(shared, true, () -> Thread.sleep(5)));
        workloads.put("uncontended", new LockWorkload(separate, false, () -> {}));
        workloads.put("contended", new LockWorkload(shared, true, () -> {}));
        workloads.put("single", new LockWorkload(separate.subList(0, 1), false, () -> {}));
        Adapter.Client other = adapter.connect(servers);
        workloads.put("watch", new WatchWorkload(clients.get(0), other, "watched"));
        workloads.put(
                "handover",
                new HandoverWorkload(clients.get(0).mutex("handed"), other.mutex("handed")));
        workloads.put(FIRST_LOCKS, window -> lockInTurn(separate.subList(0, connections)));
        return workloads;
    }

    /** Clients that started together would send their keep-alives together, and share syncs. */
    private static void lockInTurn(List<Adapter.Mutex> mutexes) throws Exception {
        for (Adapter.Mutex mutex : mutexes) {
            mutex.lock().run();
            mutex.unlock().run();
            Thread.sleep(KEEP_ALIVE_PERIOD.toMillis() / mutexes.size());
        }
    }
}
