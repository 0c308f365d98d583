package dev.lockstep.raft.runtime.log;

import dev.lockstep.raft.core.CoreStatus;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.Founding;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.loop.JvmErrors;
import dev.lockstep.raft.runtime.loop.Throwables;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.LogStore;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Records the faults that say that stored state cannot be trusted. Their evidence is in memory or
 * on another host, so a restarted replica might not find them again, and would vote.
 *
 * <p>A replica halts at once, but reports its fault only after the record is durable: a supervisor
 * may react to the report with a restart. If the record cannot be written, the report says so, and
 * the write is retried. Thread-safe.
 */
public final class FaultRecorder {
    private static final Logger LOG = Loggers.of(FaultRecorder.class);

    private final LogStore store;
    private final EventLoop logLoop;
    private final Clock clock;
    private final long retryNanos;
    private final Consumer<Fault> haltAll;

    // The faults found by this process, whether recorded or not.
    private final Map<GroupId, Finding> ofReplicas = new HashMap<>();
    private @Nullable Finding ofDirectory;

    /** The results of comparisons that are not durable yet. */
    private final Map<GroupId, OptionalLong> differences = new HashMap<>();

    /** The groups removed since {@link #ofDirectory} was found, to which it no longer applies. */
    private final Set<GroupId> removed = new HashSet<>();

    /** A fault of one group's replica or, without a group, of the whole directory. */
    private record Finding(@Nullable GroupId group, Fault fault, CompletableFuture<Fault> report) {}

    FaultRecorder(
            LogStore store,
            EventLoop logLoop,
            Clock clock,
            long retryNanos,
            Consumer<Fault> haltAll) {
        this.store = store;
        this.logLoop = logLoop;
        this.clock = clock;
        this.retryNanos = retryNanos;
        this.haltAll = haltAll;
    }

    /** Returns whether the fault that halted a core must outlast a restart. */
    public static boolean isDurable(Fault fault, CoreStatus core) {
        return switch (fault.code()) {
            case LOG_REVERTED, STATE_DIVERGED -> true;
            // A log that differs from the majority's. Recovery finds bad checksums again.
            case LOG_CORRUPT -> core.isDistrusted();
            // Before bootstrap is complete, it is a configuration error and there is no state.
            case FOUNDING_MISMATCH -> {
                Founding founding = core.foundingState().founding();
                yield founding != null && founding.complete();
            }
            // Every open checks for these.
            case AMNESIA, LOG_GAP, SNAPSHOT_CORRUPT, STATE_MISMATCH -> false;
            case INCOMPATIBLE_VERSION, WRONG_DIRECTORY, DIRECTORY_LOCKED -> false;
            // These say nothing against the stored state.
            case FOUNDING_WAITS, WRONG_PEER, PEER_AUTH_FAILED, DISK_FULL, STORAGE_FAILED -> false;
            case STATE_MACHINE_FAILED, BUG, JVM_ERROR -> false;
        };
    }

    /**
     * Records a fault that a replica found. {@code LOG_REVERTED} applies to the whole directory,
     * because all groups share one log.
     *
     * @return a future of the fault to report, which completes on any thread
     */
    public synchronized CompletableFuture<Fault> record(GroupId group, Fault fault) {
        if (fault.code() == Fault.Code.LOG_REVERTED) {
            return recordForDirectory(fault);
        }
        Finding finding = new Finding(group, fault, new CompletableFuture<>());
        ofReplicas.put(group, finding);
        logLoop.execute(() -> write(finding));
        return finding.report();
    }

    /** Records a fault of the whole directory and halts all replicas. See {@link #record}. */
    public synchronized CompletableFuture<Fault> recordForDirectory(Fault fault) {
        Finding known = ofDirectory;
        if (known != null && (removed.isEmpty() || known.fault().equals(fault))) {
            return known.report();
        }
        Finding finding = new Finding(null, fault, new CompletableFuture<>());
        ofDirectory = finding;
        removed.clear();
        logLoop.execute(() -> write(finding));
        haltAll.accept(fault);
        return finding.report();
    }

    /** Calls {@link LogStore#recordDifference}, and retries until that works. */
    public synchronized void recordDifference(GroupId group, OptionalLong scheme) {
        differences.put(group, scheme);
        logLoop.execute(() -> writeDifference(group, false));
    }

    private void writeDifference(GroupId group, boolean isRetry) {
        OptionalLong scheme = unwrittenDifference(group);
        if (scheme == null) {
            return;
        }
        try {
            store.recordDifference(group, scheme);
            synchronized (this) {
                differences.remove(group, scheme);
            }
        } catch (Throwable e) {
            JvmErrors.rethrow(e);
            if (!isRetry) {
                LOG.warn(
                        "{}: the result of the comparison of states could not"
                                + " be recorded, so a restart may forget it. The host"
                                + " keeps trying: {}",
                        group,
                        Throwables.text(e));
            }
            EventLoop.Cancellation unused =
                    logLoop.at(clock.nanoTime() + retryNanos, () -> writeDifference(group, true));
        }
    }

    @SuppressWarnings("NullableOptional") // an empty value is a record too
    private synchronized @Nullable OptionalLong unwrittenDifference(GroupId group) {
        return differences.get(group);
    }

    /** Returns the latest difference, durable or not. Called on the log loop. */
    public OptionalLong difference(GroupId group) {
        OptionalLong scheme = unwrittenDifference(group);
        return scheme == null ? store.recordedDifference(group) : scheme;
    }

    /** Returns the report of a fault that this process found for the group, or null. */
    public synchronized @Nullable CompletableFuture<Fault> found(GroupId group) {
        Finding finding = ofReplicas.get(group);
        if (finding == null && !removed.contains(group)) {
            finding = ofDirectory;
        }
        return finding == null ? null : finding.report();
    }

    /** Forgets the faults of a replica that was deleted. */
    synchronized void removed(GroupId group) {
        ofReplicas.remove(group);
        differences.remove(group);
        if (ofDirectory != null) {
            removed.add(group);
        }
    }

    private synchronized boolean isCurrent(Finding finding) {
        GroupId group = finding.group();
        return finding.equals(group == null ? ofDirectory : ofReplicas.get(group));
    }

    private void write(Finding finding) {
        boolean isRetry = finding.report().isDone();
        if (isRetry && !isCurrent(finding)) {
            return;
        }
        Fault recorded =
                withNote(
                        finding,
                        "A restart does not clear it: replace the data, or see 'lockstep"
                                + " storage help clear-fault'.");
        try {
            store.recordFault(finding.group(), recorded);
            finding.report().complete(recorded);
            if (isRetry) {
                LOG.warn("The fault is now recorded: {}", recorded);
            }
        } catch (Throwable e) {
            JvmErrors.rethrow(e);
            reportUnrecorded(finding, Throwables.text(e) + "; the host keeps trying");
            EventLoop.Cancellation unused =
                    logLoop.at(clock.nanoTime() + retryNanos, () -> write(finding));
        }
    }

    private static void reportUnrecorded(Finding finding, String cause) {
        String note =
                "It COULD NOT BE RECORDED ("
                        + cause
                        + "), so a restart may forget it. Do not restart the host on this data.";
        finding.report().complete(withNote(finding, note));
    }

    private static Fault withNote(Finding finding, String note) {
        String scope =
                finding.group() == null
                        ? " This fault stops every group in the directory. "
                        : " This fault stops the replica. ";
        return new Fault(finding.fault().code(), finding.fault().message() + scope + note);
    }
}
