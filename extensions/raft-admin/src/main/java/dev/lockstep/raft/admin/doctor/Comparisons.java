package dev.lockstep.raft.admin.doctor;

import dev.lockstep.raft.model.HostFinding;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Adds the latest comparison of the nodes to a host's findings. Reading the findings starts the
 * next comparison in the background, so an endpoint that nobody watches asks no other node.
 * Thread-safe.
 */
public final class Comparisons implements Supplier<List<HostFinding>> {
    /** The dashboard's interval for findings. */
    private static final long REFRESH_NANOS = Duration.ofSeconds(5).toNanos();

    /** Prometheus's lookback: a slower scrape would have gaps anyway. */
    private static final long EXPIRY_NANOS = Duration.ofMinutes(5).toNanos();

    private static final List<HostFinding> PENDING =
            ClusterChecks.NAMES.stream()
                    .map(
                            check ->
                                    HostFinding.notChecked(
                                            check, "the nodes have not been compared recently"))
                    .toList();

    private record Result(List<HostFinding> findings, long atNanos) {}

    private final Supplier<CompletableFuture<?>> compare;
    private final LongSupplier nanoTime;
    private final AtomicBoolean comparing = new AtomicBoolean();
    private volatile @Nullable Result latest;

    /** Takes the call that compares the nodes and passes the result to {@link #update}. */
    public Comparisons(Supplier<CompletableFuture<?>> compare, LongSupplier nanoTime) {
        this.compare = compare;
        this.nanoTime = nanoTime;
    }

    public void update(List<HostFinding> findings) {
        latest = new Result(findings, nanoTime.getAsLong());
    }

    @Override
    public List<HostFinding> get() {
        Result result = latest;
        long ageNanos = result == null ? Long.MAX_VALUE : nanoTime.getAsLong() - result.atNanos;
        if (ageNanos >= REFRESH_NANOS && comparing.compareAndSet(false, true)) {
            var unused = compare.get().whenComplete((done, failure) -> comparing.set(false));
        }
        return result == null || ageNanos >= EXPIRY_NANOS ? PENDING : result.findings;
    }
}
