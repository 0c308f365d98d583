package dev.lockstep.raft.coordination.state.lease;

import dev.lockstep.raft.coordination.state.structure.QuotaPool;
import dev.lockstep.raft.coordination.state.structure.Structure;
import dev.lockstep.raft.coordination.state.structure.Wire;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.SnapshotSource;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * The leases of a group. The table holds no time: the leader measures how long a renewal count
 * stays unchanged, and proposes an expiry that is valid only for that count and its own term.
 */
public final class LeaseTable implements Structure {
    /**
     * The most leases that a client or leader names in one command. A renewal of this many fits the
     * 1 KiB of an essential command.
     */
    public static final int BATCH_SIZE = 125;

    public static final int GRANT = 1;
    public static final int RENEW = 2;
    public static final int REVOKE = 3;
    private static final int EXPIRE = 4;

    /** A row, its map entry and the leader's countdown. */
    static final int LEASE_BYTES = 200;

    private static final int REVOKED_BYTES = 64;

    private final AtomicLong heapBytes = new AtomicLong();
    private final NavigableMap<Long, Row> leases = new ConcurrentSkipListMap<>();
    private final NavigableMap<Long, Row> view = Collections.unmodifiableNavigableMap(leases);

    /** The leases that an operator has revoked. They are not renewed, and so expire. */
    private final Set<Long> revoked = new TreeSet<>();

    private final PermitTable permits;
    private volatile Consumer<LeaseExpiry> expiryListener = expiry -> {};

    public LeaseTable(PermitTable permits) {
        this.permits = permits;
    }

    /** One lease. */
    public record Row(long id, long ttlMillis, long renewals) {}

    /** Returns the leases by ID. Any thread may read the result. */
    public NavigableMap<Long, Row> view() {
        return view;
    }

    /** Sets a listener that gets each expiry, on the thread that applies it. */
    public void onExpiry(Consumer<LeaseExpiry> listener) {
        expiryListener = listener;
    }

    /** Refuses a lease's renewals from now on, and returns whether it exists. */
    public boolean refuseRenewals(long id) {
        boolean exists = leases.containsKey(id);
        if (exists && revoked.add(id)) {
            heapBytes.addAndGet(REVOKED_BYTES);
        }
        return exists;
    }

    public boolean isRevoked(long id) {
        return revoked.contains(id);
    }

    public static Duration checkTtl(Duration ttl) {
        if (ttl.compareTo(Duration.ofMillis(100)) < 0 || ttl.compareTo(Duration.ofDays(365)) > 0) {
            throw new IllegalArgumentException(
                    "a lease's TTL must be between 100 ms and 365 days: " + ttl);
        }
        return Duration.ofMillis(ttl.toMillis());
    }

    /** Encodes a command that responds with the new lease's ID. */
    public static Payload grant(Duration ttl) {
        return Wire.request(Wire.LEASES, GRANT, out -> out.writeLong(ttl.toMillis()));
    }

    /** Encodes a command that responds with the IDs that no longer exist. */
    public static Payload renew(List<Long> ids) {
        return Wire.request(Wire.LEASES, RENEW, out -> Wire.writeLongs(out, ids));
    }

    public static Payload revoke(List<Long> ids) {
        return Wire.request(Wire.LEASES, REVOKE, out -> Wire.writeLongs(out, ids));
    }

    public static Payload expire(long term, List<Row> rows) {
        return Wire.request(
                Wire.LEASES,
                EXPIRE,
                out -> {
                    out.writeLong(term);
                    writeRows(out, rows);
                });
    }

    @Override
    public QuotaPool pool() {
        return QuotaPool.LEASES;
    }

    @Override
    public long heapBytes() {
        return heapBytes.get();
    }

    @Override
    public Operation decode(DataInputStream in) throws IOException {
        int operation = in.readUnsignedByte();
        return switch (operation) {
            case GRANT ->
                    Operation.growing(
                            () -> LEASE_BYTES, onGrant(checkTtl(Duration.ofMillis(in.readLong()))));
            case RENEW -> onRenew(Wire.readLongs(in));
            case REVOKE -> onRevoke(Wire.readLongs(in));
            case EXPIRE -> onExpire(in.readLong(), readRows(in));
            default -> throw new IllegalArgumentException("unknown lease command " + operation);
        };
    }

    private Operation onGrant(Duration ttl) {
        return context -> {
            long id = context.nextToken();
            leases.put(id, new Row(id, ttl.toMillis(), 0));
            heapBytes.addAndGet(LEASE_BYTES);
            return Payload.of(id);
        };
    }

    private Operation onRenew(List<Long> ids) {
        return context -> {
            List<Long> missing = new ArrayList<>();
            for (long id : ids) {
                Row row = leases.get(id);
                if (row == null || isRevoked(id) || !context.leaseExists(id)) {
                    missing.add(id);
                } else {
                    leases.put(id, new Row(id, row.ttlMillis(), row.renewals() + 1));
                }
            }
            return Wire.encode(out -> Wire.writeLongs(out, missing));
        };
    }

    private static Operation onRevoke(List<Long> ids) {
        return context -> {
            ids.forEach(context::endLease);
            return Payload.EMPTY;
        };
    }

    private Operation onExpire(long term, List<Row> rows) {
        return context -> {
            for (Row row : rows) {
                if (term == context.command().position().term()
                        && row.equals(leases.get(row.id()))) {
                    LeaseExpiry expiry =
                            new LeaseExpiry(
                                    term,
                                    context.command().timestampMillis(),
                                    row,
                                    LeaseNames.find(permits, row.id()),
                                    permits.heldBy(row.id()));
                    context.endLease(row.id());
                    expiryListener.accept(expiry);
                }
            }
            return Payload.EMPTY;
        };
    }

    @Override
    public Payload query(DataInputStream in) {
        throw new IllegalArgumentException("leases have no queries");
    }

    @Override
    public void leaseEnded(long lease, Context context) {
        if (leases.remove(lease) != null) {
            heapBytes.addAndGet(-LEASE_BYTES);
        }
        if (revoked.remove(lease)) {
            heapBytes.addAndGet(-REVOKED_BYTES);
        }
    }

    @Override
    public SnapshotSource snapshot() {
        List<Row> rows = List.copyOf(leases.values());
        return out -> writeRows(out, rows);
    }

    @Override
    public void restore(DataInputStream in) throws IOException {
        leases.clear();
        revoked.clear();
        readRows(in).forEach(row -> leases.put(row.id(), row));
        heapBytes.set((long) leases.size() * LEASE_BYTES);
    }

    @Override
    public SnapshotSource snapshotExtension() {
        List<Long> ids = List.copyOf(revoked);
        return out -> Wire.writeLongs(out, ids);
    }

    @Override
    public void restoreExtension(DataInputStream in) throws IOException {
        Wire.readLongs(in).forEach(this::refuseRenewals);
    }

    private static void writeRows(DataOutputStream out, List<Row> rows) throws IOException {
        out.writeInt(rows.size());
        for (Row row : rows) {
            out.writeLong(row.id());
            out.writeLong(row.ttlMillis());
            out.writeLong(row.renewals());
        }
    }

    private static List<Row> readRows(DataInputStream in) throws IOException {
        List<Row> rows = new ArrayList<>();
        for (int left = in.readInt(); left > 0; left--) {
            rows.add(new Row(in.readLong(), in.readLong(), in.readLong()));
        }
        return rows;
    }
}
