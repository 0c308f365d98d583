package dev.lockstep.raft.benchmarks.coordination;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;

/**
 * The workloads whose waiter or watcher is on one server. They run in its process, with a remote
 * client as the holder or writer. A server that has the other role records nothing.
 */
final class MemberWorkloads {
    static final List<String> NAMES =
            List.of("handover-leader", "handover-follower", "watch-leader", "watch-follower");

    private final Adapter.Server server;
    private final Callable<Adapter.Client> remote;
    private final int index;
    private final Map<String, Workload> opened = new HashMap<>();

    MemberWorkloads(Adapter.Server server, int index, Callable<Adapter.Client> remote) {
        this.server = server;
        this.index = index;
        this.remote = remote;
    }

    void run(String name, Window window) throws Exception {
        boolean onLeader = name.endsWith("-leader");
        if (server.leads().call() != onLeader) {
            return;
        }
        Workload workload = opened.get(name);
        if (workload == null) {
            workload = open(name + "-" + index);
            opened.put(name, workload);
        }
        workload.run(window);
        if (server.leads().call() != onLeader) {
            throw new IllegalStateException("the leader changed during " + name);
        }
    }

    private Workload open(String name) throws Exception {
        Adapter.Client local = server.local().call();
        return name.startsWith("handover")
                ? new HandoverWorkload(remote.call().mutex(name), local.mutex(name))
                : new WatchWorkload(remote.call(), local, name);
    }
}
