package dev.lockstep.raft.spring;

import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.coordination.DistributedMap;
import dev.lockstep.raft.coordination.map.Compare;
import dev.lockstep.raft.coordination.map.KeyValue;
import dev.lockstep.raft.coordination.map.Transaction;
import dev.lockstep.raft.coordination.map.Write;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Supplier;
import net.javacrumbs.shedlock.core.AbstractSimpleLock;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.LockException;

/**
 * A ShedLock provider that stores each lock's end time in the map {@code shedlock}. Thread-safe.
 *
 * <p>It uses no lease: a lease would end before {@code lockAtLeastFor} when its holder exits, and
 * outlast {@code lockAtMostFor} after a leader change. Times come from the applications' clocks,
 * which ShedLock assumes to be synchronized.
 *
 * <p>A call that fails, as during an outage, throws {@link LockException} with the original cause.
 */
public final class LockstepLockProvider implements ExtensibleLockProvider {
    private final DistributedMap locks;

    /** Creates a provider. The caller continues to own {@code coordination}. */
    public LockstepLockProvider(Coordination coordination) {
        locks = coordination.map("shedlock");
    }

    @Override
    public Optional<SimpleLock> lock(LockConfiguration config) {
        KeyValue current = call(config, () -> locks.get(config.getName())).orElse(null);
        if (current == null) {
            return acquireIf(Compare.absent(config.getName()), config);
        }
        return isAhead(Instant.parse(current.text()))
                ? Optional.empty()
                : acquireIf(Compare.revision(current.key(), current.modRevision()), config);
    }

    private Optional<SimpleLock> acquireIf(Compare unchanged, LockConfiguration config) {
        Instant until = config.getLockAtMostUntil();
        Transaction.Result result =
                commitIf(unchanged, Write.put(config.getName(), until.toString()), config);
        // An election can delay the commit until the lock has already ended.
        return result.succeeded() && isAhead(until)
                ? Optional.of(new HeldLock(config, result.revision()))
                : Optional.empty();
    }

    private Transaction.Result commitIf(Compare condition, Write write, LockConfiguration config) {
        return call(config, () -> locks.commit(Transaction.when(condition).then(write)));
    }

    private static <T> T call(LockConfiguration config, Supplier<T> operation) {
        try {
            return operation.get();
        } catch (RuntimeException e) {
            throw new LockException(
                    "cannot read or change the lock '"
                            + config.getName()
                            + "'; if it is taken, it ends after lockAtMostFor at the latest: "
                            + e.getMessage(),
                    e);
        }
    }

    private static boolean isAhead(Instant time) {
        return time.isAfter(ClockProvider.now());
    }

    private final class HeldLock extends AbstractSimpleLock {
        /** Keeps a holder that overran from changing its successor's lock. */
        private final Compare stillOwned;

        HeldLock(LockConfiguration config, long revision) {
            super(config);
            stillOwned = Compare.revision(config.getName(), revision);
        }

        @Override
        protected void doUnlock() {
            String name = lockConfiguration.getName();
            Instant until = lockConfiguration.getLockAtLeastUntil();
            Write release = isAhead(until) ? Write.put(name, until.toString()) : Write.delete(name);
            commitIf(stillOwned, release, lockConfiguration);
        }

        @Override
        protected Optional<SimpleLock> doExtend(LockConfiguration extended) {
            return isAhead(lockConfiguration.getLockAtMostUntil())
                    ? acquireIf(stillOwned, extended)
                    : Optional.empty();
        }
    }
}
