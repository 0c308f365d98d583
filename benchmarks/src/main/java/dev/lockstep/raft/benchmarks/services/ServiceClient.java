package dev.lockstep.raft.benchmarks.services;

import com.google.gson.Gson;
import dev.lockstep.raft.benchmarks.process.RequestLoop;
import dev.lockstep.raft.client.RaftClient;
import java.io.IOException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/** The client process. It starts tasks at a fixed rate, whether or not earlier ones have ended. */
public final class ServiceClient {
    enum Request {
        START,
        STATUS,
        STOP,
        EXPECTED_SUMMARY
    }

    record Status(Calls.Totals calls, Usage usage) {}

    private final Calls calls = new Calls();
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final ExecutorService workers = Executors.newCachedThreadPool();
    private final AtomicInteger tasks = new AtomicInteger();
    private final Service.Workload workload;
    private final Meter meter;
    private final int allTasks;

    private ServiceClient(Launch launch) throws IOException {
        String[] seeds =
                IntStream.rangeClosed(1, launch.peers())
                        .mapToObj(launch::clientAddress)
                        .toArray(String[]::new);
        RaftClient client = RaftClient.builder().cluster(Launch.CLUSTER).seeds(seeds).build();
        workload = Service.named(launch.service(), launch.storeMb()).connect(client, calls);
        allTasks = launch.seconds() * workload.tasksPerSecond();
        meter = new Meter(0);
    }

    /** Takes a {@link Launch} in JSON. */
    public static void main(String[] arguments) throws Exception {
        RequestLoop.serve(
                Request.class,
                () -> new ServiceClient(new Gson().fromJson(arguments[0], Launch.class))::handle);
    }

    private Object handle(Request request) throws IOException, InterruptedException {
        switch (request) {
            case START -> {
                var unused =
                        timer.scheduleAtFixedRate(
                                this::startTask,
                                0,
                                1_000_000 / workload.tasksPerSecond(),
                                TimeUnit.MICROSECONDS);
            }
            case STOP -> {
                calls.check(timer.awaitTermination(1, TimeUnit.MINUTES), "a task never began");
                workers.shutdown();
                calls.check(workers.awaitTermination(1, TimeUnit.MINUTES), "a task never ended");
                meter.liveHeapBytes();
            }
            case EXPECTED_SUMMARY -> {
                return workload.expectedSummary(allTasks);
            }
            case STATUS -> {}
        }
        return new Status(calls.totals(), meter.usage());
    }

    private void startTask() {
        int task = tasks.getAndIncrement();
        workers.execute(() -> calls.runTask(() -> workload.run(task)));
        if (task + 1 == allTasks) {
            timer.shutdown();
        }
    }
}
