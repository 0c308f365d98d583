package dev.lockstep.raft.benchmarks.coordination;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The main class of a server or of the clients' process. It responds once when it is ready, and
 * then with a {@link Result} for each line "WORKLOAD DURATION". It exits at the end of its input.
 */
public final class Worker {
    /** Sets responses apart from the output of JVM options such as JFR. */
    static final String RESPONSE = "response: ";

    static final String EXCLUSION = "exclusion";

    private Worker() {}

    /** Arguments: system, ports, and then "server INDEX" or "clients THREADS CONNECTIONS". */
    public static void main(String[] arguments) throws Exception {
        // The system's threads would keep the process alive.
        Thread.currentThread()
                .setUncaughtExceptionHandler(
                        (thread, failure) -> {
                            failure.printStackTrace();
                            System.exit(1);
                        });
        Adapter adapter = Product.valueOf(arguments[0]).adapter();
        List<Ports> servers = Ports.parse(arguments[1]);
        int number = Integer.parseInt(arguments[3]);
        Map<String, Workload> workloads =
                arguments[2].equals("server")
                        ? adapter.serve(number, servers, Path.of("data").toAbsolutePath())
                        : clientWorkloads(adapter, servers, number, Integer.parseInt(arguments[4]));
        System.out.println(RESPONSE + "ready");
        var in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            String[] command = line.split(" ", -1);
            Window window = new Window(Duration.parse(command[1]), System::nanoTime);
            Objects.requireNonNull(workloads.get(command[0]), line).run(window);
            System.out.println(RESPONSE + window.result().format());
        }
        System.exit(0);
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
        workloads.put("watch", new WatchWorkload(clients.get(0), adapter.connect(servers)));
        return workloads;
    }
}
