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

    private Worker() {}

    /** Arguments: system, ports, and then "server INDEX" or "clients THREADS CONNECTIONS". */
    public static void main(String[] arguments) throws Exception {
        RequestLoop.serve(Request.class, () -> start(arguments));
    }

    private static RequestLoop.Handler<Request> start(String[] arguments) throws Exception {
        Adapter adapter = Product.valueOf(arguments[0]).adapter();
        List<Ports> servers = Ports.parse(arguments[1]);
        int number = Integer.parseInt(arguments[3]);
        Map<String, Workload> workloads =
                arguments[2].equals("server")
                        ? serverWorkloads(adapter, servers, number)
                        : clientWorkloads(adapter, servers, number, Integer.parseInt(arguments[4]));
        return request -> {
            Window window = new Window(Duration.ofMillis(request.millis()), System::nanoTime);
            Objects.requireNonNull(workloads.get(request.workload())).run(window);
            return window.result();
        };
    }

    private static Map<String, Workload> serverWorkloads(
            Adapter adapter, List<Ports> servers, int index) throws Exception {
        Adapter.Server server = adapter.serve(index, servers, Path.of("data").toAbsolutePath());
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
        workloads.put(
                "watch", new WatchWorkload(clients.get(0), adapter.connect(servers), "watched"));
        return workloads;
    }
}
