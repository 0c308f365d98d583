package dev.lockstep.raft.harness.workload;

import dev.lockstep.raft.harness.history.Request;
import dev.lockstep.raft.harness.history.Response;
import dev.lockstep.raft.testkit.check.Operation.Outcome;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/**
 * Generates one workload's requests for all clients. They contend for one key, which is replaced
 * before its history becomes expensive to check: the cost is exponential only in the writes that
 * are in flight or have an unknown outcome. Thread-safe.
 */
final class RequestGenerator {
    static final int MAX_OPEN_WRITES = 5;

    /**
     * One read in this many goes to a recently retired key, whose last writes a failover could
     * lose.
     */
    private static final int RETIRED_READ_INTERVAL = 8;

    private static final int RECENT_KEYS = 3;

    private final Workload workload;
    private int current;
    private int writes;
    private int openWrites;
    private String lastRead;

    RequestGenerator(Workload workload) {
        this.workload = workload;
        this.lastRead = workload.initial();
    }

    synchronized Request nextRead(RandomGenerator random) {
        int age = random.nextInt(RETIRED_READ_INTERVAL) == 0 ? 1 + random.nextInt(RECENT_KEYS) : 0;
        return read(Math.max(0, current - age));
    }

    synchronized Request nextWrite(RandomGenerator random) {
        if (writes == Workload.WRITES_PER_KEY || openWrites == MAX_OPEN_WRITES) {
            current++;
            writes = 0;
            openWrites = 0;
            lastRead = workload.initial();
        }
        writes++;
        openWrites++;
        return workload.write(key(current), writes, lastRead, random);
    }

    synchronized void completed(Request request, Response response) {
        if (!request.key().equals(key(current)) || response.outcome() == Outcome.UNKNOWN) {
            return;
        }
        if (!request.isRead()) {
            openWrites--;
        } else if (response.isOk()) {
            lastRead = response.value();
        }
    }

    /** Returns a read of every key used so far. */
    synchronized List<Request> finalReads() {
        return IntStream.rangeClosed(0, current).mapToObj(this::read).toList();
    }

    private Request read(int number) {
        return Request.of(workload.name(), key(number), Request.READ);
    }

    private String key(int number) {
        return workload.name() + "-" + number;
    }
}
