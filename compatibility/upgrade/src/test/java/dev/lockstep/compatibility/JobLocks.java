package dev.lockstep.compatibility;

import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.coordination.map.Compare;
import dev.lockstep.raft.coordination.map.Transaction;
import dev.lockstep.raft.coordination.map.Write;
import dev.lockstep.raft.spring.LockstepLockProvider;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;

/** Answers requests with the ShedLock provider. It may use only the API of release 0.7. */
final class JobLocks {
    private static final Duration LONG = Duration.ofHours(1);

    private final Coordination coordination;
    private final LockProvider provider;
    private final Map<String, SimpleLock> held = new HashMap<>();

    JobLocks(Coordination coordination) {
        this.coordination = coordination;
        provider = new LockstepLockProvider(coordination);
    }

    boolean answer(String request, String name) {
        return switch (request) {
            case "accepts-ttl" -> putWithTtl(name);
            case "lock" -> lock(name, LONG, Duration.ZERO);
            case "lock-at-least" -> lock(name, LONG, LONG);
            case "end-with-long-ttl" -> lockInThePast(name, LONG);
            case "end-with-short-ttl" -> lockInThePast(name, Duration.ofMillis(1));
            case "extend" -> hold(name, held.get(name).extend(LONG.plus(LONG), Duration.ZERO));
            case "unlock" -> unlock(name);
            case "exists" -> coordination.map("shedlock").get(name).isPresent();
            default -> throw new IllegalArgumentException("unknown request " + request);
        };
    }

    private boolean putWithTtl(String key) {
        coordination
                .map("probes")
                .commit(
                        Transaction.when(Compare.absent(key))
                                .then(Write.put(key, "").withTtl(LONG)));
        return true;
    }

    private boolean lock(String name, Duration atMost, Duration atLeast) {
        return hold(
                name,
                provider.lock(new LockConfiguration(ClockProvider.now(), name, atMost, atLeast)));
    }

    /** Leaves the entry of a lock that has just ended, however long the call takes. */
    private boolean lockInThePast(String name, Duration atMost) {
        ClockProvider.setClock(
                Clock.fixed(Instant.now().minus(atMost).minusSeconds(1), ZoneOffset.UTC));
        try {
            return lock(name, atMost, Duration.ZERO);
        } finally {
            ClockProvider.setClock(Clock.systemUTC());
        }
    }

    private boolean hold(String name, Optional<SimpleLock> lock) {
        lock.ifPresent(taken -> held.put(name, taken));
        return lock.isPresent();
    }

    private boolean unlock(String name) {
        held.remove(name).unlock();
        return true;
    }
}
