package dev.lockstep.raft.metrics.micrometer;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Timer;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/** The meters of locks and leases. They appear on first use, because most groups have neither. */
final class LockMeters {
    private final Registered registered;
    private final Map<String, Timer> acquired = new ConcurrentHashMap<>();
    private final Map<String, Timer> givenUp = new ConcurrentHashMap<>();

    LockMeters(Registered registered) {
        this.registered = registered;
    }

    void waited(String kind, boolean granted, long nanos) {
        (granted ? acquired : givenUp)
                .computeIfAbsent(
                        kind,
                        key ->
                                registered.timer(
                                        "lockstep.lock.wait",
                                        "Time until a lock was acquired or given up",
                                        "kind",
                                        key,
                                        "acquired",
                                        String.valueOf(granted)))
                .record(nanos, TimeUnit.NANOSECONDS);
    }

    /** A counter that first appears with the value 1 shows no increase in Prometheus. */
    void registerLeaseCounters() {
        lost();
        expired();
    }

    void leaseLost() {
        lost().increment();
    }

    void leaseExpired() {
        expired().increment();
    }

    private Counter lost() {
        return registered.counter("lockstep.leases.lost", "Leases that this process lost");
    }

    private Counter expired() {
        return registered.counter(
                "lockstep.leases.expired", "Leases that this host expired as the leader");
    }
}
