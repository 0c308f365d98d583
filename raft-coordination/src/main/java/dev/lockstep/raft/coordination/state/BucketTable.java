package dev.lockstep.raft.coordination.state;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.SnapshotSource;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Holds the token buckets that are not full. A token is {@code periodMillis} units, and each
 * millisecond of log time refills {@code refill} units, so no fraction is ever rounded away.
 */
public final class BucketTable implements Structure {
    static final int ID = 5;
    private static final int TAKE = 1;

    /** Bounds the work that one command does for other buckets. */
    private static final int MAX_EVICTIONS = 1024;

    private static final Comparator<RateLimit> ORDER =
            Comparator.comparing(RateLimit::name)
                    .thenComparingInt(RateLimit::capacity)
                    .thenComparingInt(RateLimit::refill)
                    .thenComparingLong(RateLimit::periodMillis);

    /** A bucket, its entries in both indexes, and two copies of its limit. */
    private static final int BUCKET_BYTES = 184;

    private final AtomicLong heapBytes = new AtomicLong();
    private final Map<RateLimit, Bucket> buckets = new ConcurrentSkipListMap<>(ORDER);
    private final TreeSet<Bucket> byFullTime =
            new TreeSet<>(
                    Comparator.comparingLong(Bucket::fullAtMillis)
                            .thenComparing(Bucket::limit, ORDER));

    private record Bucket(RateLimit limit, long missingUnits, long atMillis) {
        long fullAtMillis() {
            return atMillis + millisToRefill(limit, missingUnits);
        }

        long missingAt(long nowMillis) {
            return nowMillis >= fullAtMillis()
                    ? 0
                    : missingUnits - Math.max(0, nowMillis - atMillis) * limit.refill();
        }
    }

    BucketTable() {}

    /** Encodes a command whose response is the tokens left, the time to wait and the log time. */
    public static Payload request(RateLimit limit, int tokens) {
        return Wire.request(
                ID,
                TAKE,
                out -> {
                    limit.write(out);
                    out.writeInt(limit.checkTokens(tokens));
                });
    }

    @Override
    public QuotaPool pool() {
        return QuotaPool.RATE_LIMITERS;
    }

    @Override
    public long heapBytes() {
        return heapBytes.get();
    }

    @Override
    public Operation decode(DataInputStream in) throws IOException {
        if (in.readByte() != TAKE) {
            throw new IllegalArgumentException("unknown rate limiter command");
        }
        RateLimit limit = RateLimit.read(in);
        int tokens = limit.checkTokens(in.readInt());
        return Operation.growing(
                () -> buckets.containsKey(limit) ? 0 : bytesOf(limit),
                context -> take(limit, tokens, context.command().timestampMillis()));
    }

    private static long bytesOf(RateLimit limit) {
        return BUCKET_BYTES + 2 * QuotaPool.heapBytes(limit.name());
    }

    private Payload take(RateLimit limit, int tokens, long nowMillis) {
        Bucket bucket = buckets.get(limit);
        long missing = bucket == null ? 0 : bucket.missingAt(nowMillis);
        long available = limit.capacity() * limit.periodMillis() - missing;
        long cost = tokens * limit.periodMillis();
        boolean granted = cost <= available;
        if (granted) {
            store(new Bucket(limit, missing + cost, nowMillis));
        }
        long left = granted ? available - cost : available;
        return Wire.encode(
                out -> {
                    out.writeInt((int) (left / limit.periodMillis()));
                    out.writeLong(granted ? 0 : millisToRefill(limit, cost - available));
                    out.writeLong(nowMillis);
                });
    }

    private static long millisToRefill(RateLimit limit, long units) {
        return (units + limit.refill() - 1) / limit.refill();
    }

    private void store(Bucket bucket) {
        Bucket previous = buckets.put(bucket.limit(), bucket);
        if (previous != null) {
            byFullTime.remove(previous);
        } else {
            heapBytes.addAndGet(bytesOf(bucket.limit()));
        }
        byFullTime.add(bucket);
    }

    /**
     * Drops buckets that have refilled. This changes no result, because an absent bucket is full.
     */
    void evictFull(long nowMillis) {
        for (int i = 0; i < MAX_EVICTIONS && !byFullTime.isEmpty(); i++) {
            Bucket first = byFullTime.first();
            if (first.fullAtMillis() > nowMillis) {
                return;
            }
            byFullTime.remove(first);
            buckets.remove(first.limit());
            heapBytes.addAndGet(-bytesOf(first.limit()));
        }
    }

    @Override
    public Payload query(DataInputStream in) {
        throw new IllegalArgumentException("rate limiters have no queries");
    }

    @Override
    public SnapshotSource snapshot() {
        List<Bucket> copy = List.copyOf(buckets.values());
        return out -> {
            out.writeInt(copy.size());
            for (Bucket bucket : copy) {
                bucket.limit().write(out);
                out.writeLong(bucket.missingUnits());
                out.writeLong(bucket.atMillis());
            }
        };
    }

    @Override
    public void restore(DataInputStream in) throws IOException {
        buckets.clear();
        byFullTime.clear();
        heapBytes.set(0);
        for (int left = in.readInt(); left > 0; left--) {
            store(new Bucket(RateLimit.read(in), in.readLong(), in.readLong()));
        }
    }
}
