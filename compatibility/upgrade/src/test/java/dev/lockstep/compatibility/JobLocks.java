package dev.lockstep.compatibility;

import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.spring.LockstepLockProvider;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;

/** Answers requests with the ShedLock provider. */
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
            case "lock" -> lock(name, Duration.ZERO);
            case "lock-at-least" -> lock(name, LONG);
            case "lock-until-ended" -> lockUntilEnded(name);
            case "extend" -> hold(name, held.get(name).extend(LONG.plus(LONG), Duration.ZERO));
            case "unlock" -> unlock(name);
            case "exists" -> coordination.map("shedlock").get(name).isPresent();
            default -> throw new IllegalArgumentException("unknown request " + request);
        };
    }

    private boolean lock(String name, Duration atLeast) {
        return hold(
                name,
                provider.lock(new LockConfiguration(ClockProvider.now(), name, LONG, atLeast)));
    }

    /** Leaves the entry of a lock that has just ended, however long the call takes. */
    private boolean lockUntilEnded(String name) {
        for (Duration time = Duration.ofMillis(500); ; time = time.multipliedBy(2)) {
            var config = new LockConfiguration(ClockProvider.now(), name, time, Duration.ZERO);
            boolean isTaken = hold(name, provider.lock(config));
            while (!ClockProvider.now().isAfter(config.getLockAtMostUntil())) {
                LockSupport.parkUntil(config.getLockAtMostUntil().toEpochMilli() + 1);
            }
            if (isTaken) {
                return true;
            }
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
