package dev.lockstep.raft.coordination.state;

import dev.lockstep.raft.coordination.inspect.AtomicLongInfo;
import dev.lockstep.raft.coordination.inspect.LatchInfo;
import dev.lockstep.raft.coordination.inspect.LeaseInfo;
import dev.lockstep.raft.coordination.inspect.LockInfo;
import dev.lockstep.raft.coordination.inspect.LockKind;
import dev.lockstep.raft.coordination.inspect.MapInfo;
import dev.lockstep.raft.coordination.inspect.Page;
import dev.lockstep.raft.coordination.inspect.Participant;
import dev.lockstep.raft.coordination.state.data.LatchTable;
import dev.lockstep.raft.coordination.state.lease.PermitRequest;
import dev.lockstep.raft.coordination.state.structure.Wire;
import dev.lockstep.raft.model.Payload;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** The requests and responses of inspection. See docs/internals/coordination-format.md. */
public final class InspectionFormat {
    public static final int ID = 10;

    static final int LOCKS = 1;
    static final int LOCK = 2;
    static final int LEASES = 3;
    static final int LEASE = 4;
    static final int MAPS = 5;
    static final int REVOKE = 6;
    static final int LATCHES = 7;
    static final int ATOMIC_LONGS = 8;
    static final int OWNED_LEASES = 9;

    static final int MAX_LIMIT = 1000;
    private static final int PAGE_BYTES = 256 * 1024;

    private InspectionFormat() {}

    /** Writes one item of a page. */
    @FunctionalInterface
    interface ItemWriter<T> {
        void write(DataOutputStream out, T item) throws IOException;
    }

    public static Payload locks(LockKind kind, String after, int limit) {
        return listing(LOCKS, letterOf(kind) + checkCursor(after), limit);
    }

    public static Payload lock(LockKind kind, String name) {
        return Wire.request(ID, LOCK, out -> out.writeUTF(letterOf(kind) + Wire.checkName(name)));
    }

    public static Payload leases(long afterId, int limit) {
        return Wire.request(
                ID,
                LEASES,
                out -> {
                    out.writeLong(afterId);
                    out.writeInt(checkLimit(limit));
                });
    }

    public static Payload leasesOf(String owner, long afterId, int limit) {
        return Wire.request(
                ID,
                OWNED_LEASES,
                out -> {
                    out.writeUTF(Wire.checkName(owner));
                    out.writeLong(afterId);
                    out.writeInt(checkLimit(limit));
                });
    }

    public static Payload lease(long id) {
        return Wire.request(ID, LEASE, out -> out.writeLong(id));
    }

    public static Payload maps(String after, int limit) {
        return listing(MAPS, checkCursor(after), limit);
    }

    public static Payload latches(String prefix, String after, int limit) {
        return listing(LATCHES, prefix, after, limit);
    }

    public static Payload atomicLongs(String prefix, String after, int limit) {
        return listing(ATOMIC_LONGS, prefix, after, limit);
    }

    /** Encodes a command that responds with 1 if the lease exists, and otherwise with 0. */
    public static Payload revoke(long id) {
        return Wire.request(ID, REVOKE, out -> out.writeLong(id));
    }

    private static Payload listing(int operation, String after, int limit) {
        return Wire.request(
                ID,
                operation,
                out -> {
                    out.writeUTF(after);
                    out.writeInt(checkLimit(limit));
                });
    }

    private static Payload listing(int operation, String prefix, String after, int limit) {
        Objects.requireNonNull(prefix, "prefix is null; pass an empty string for all names");
        return Wire.request(
                ID,
                operation,
                out -> {
                    out.writeUTF(checkCursor(prefix));
                    out.writeUTF(checkCursor(after));
                    out.writeInt(checkLimit(limit));
                });
    }

    private static String checkCursor(String after) {
        Objects.requireNonNull(after, "after is null; pass an empty string for the first page");
        return after.isEmpty() ? after : Wire.checkName(after);
    }

    static int checkLimit(int limit) {
        if (limit < 1 || limit > MAX_LIMIT) {
            throw new IllegalArgumentException(
                    "the limit must be between 1 and " + MAX_LIMIT + ": " + limit);
        }
        return limit;
    }

    private static String letterOf(LockKind kind) {
        return switch (kind) {
            case LOCK -> PermitRequest.LOCK;
            case READ_WRITE_LOCK -> PermitRequest.READ_WRITE;
            case SEMAPHORE -> PermitRequest.SEMAPHORE;
            case ELECTION -> PermitRequest.ELECTION;
        };
    }

    /** Returns the kind of a queue, or throws {@link IllegalArgumentException}. */
    public static LockKind kindOf(String queue) {
        for (LockKind kind : LockKind.values()) {
            if (queue.startsWith(letterOf(kind))) {
                return kind;
            }
        }
        throw new IllegalArgumentException("unknown kind of lock");
    }

    /** Encodes items until the limit or the size of a page is reached. */
    static <T> Payload page(Iterator<T> items, int limit, ItemWriter<T> writer) {
        return Wire.encode(
                out -> {
                    writeItems(out, items, limit, PAGE_BYTES, writer);
                    out.writeBoolean(items.hasNext());
                });
    }

    private static <T> void writeItems(
            DataOutputStream out, Iterator<T> items, int limit, int maxBytes, ItemWriter<T> writer)
            throws IOException {
        int end = out.size() + maxBytes;
        for (int left = limit; left > 0 && out.size() < end && items.hasNext(); left--) {
            out.writeBoolean(true);
            writer.write(out, items.next());
        }
        out.writeBoolean(false);
    }

    private static <T> List<T> readItems(DataInputStream in, Wire.Reader<T> reader)
            throws IOException {
        List<T> items = new ArrayList<>();
        while (in.readBoolean()) {
            items.add(reader.read(in));
        }
        return items;
    }

    private static <T> Page<T> readPage(Payload response, Wire.Reader<T> reader) {
        return Wire.decode(response, in -> new Page<>(readItems(in, reader), in.readBoolean()));
    }

    static void writeLock(DataOutputStream out, LockInfo lock) throws IOException {
        out.writeUTF(letterOf(lock.kind()) + lock.name());
        out.writeInt(lock.capacity());
        writeParticipants(out, lock.holderCount(), lock.holders());
        writeParticipants(out, lock.waiterCount(), lock.waiters());
    }

    private static void writeParticipants(DataOutputStream out, int count, List<Participant> first)
            throws IOException {
        out.writeInt(count);
        writeItems(
                out, first.iterator(), count, PAGE_BYTES / 2, InspectionFormat::writeParticipant);
    }

    private static void writeParticipant(DataOutputStream out, Participant participant)
            throws IOException {
        out.writeLong(participant.leaseId());
        out.writeUTF(participant.client());
        out.writeLong(participant.token());
        out.writeInt(participant.permits());
        out.writeBoolean(participant.shared());
        out.writeUTF(participant.candidate());
    }

    private static Participant readParticipant(DataInputStream in) throws IOException {
        return new Participant(
                in.readLong(),
                in.readUTF(),
                in.readLong(),
                in.readInt(),
                in.readBoolean(),
                in.readUTF());
    }

    public static Page<LockInfo> lockPage(Payload response) {
        return readPage(
                response,
                in -> {
                    String queue = in.readUTF();
                    return new LockInfo(
                            kindOf(queue),
                            queue.substring(1),
                            in.readInt(),
                            in.readInt(),
                            readItems(in, InspectionFormat::readParticipant),
                            in.readInt(),
                            readItems(in, InspectionFormat::readParticipant));
                });
    }

    static void writeLease(DataOutputStream out, LeaseInfo lease) throws IOException {
        out.writeLong(lease.id());
        out.writeLong(lease.ttl().toMillis());
        out.writeUTF(lease.client());
        out.writeBoolean(lease.revoked());
        out.writeInt(lease.holding());
        out.writeInt(lease.waiting());
    }

    public static Page<LeaseInfo> leasePage(Payload response) {
        return readPage(
                response,
                in ->
                        new LeaseInfo(
                                in.readLong(),
                                Duration.ofMillis(in.readLong()),
                                in.readUTF(),
                                in.readBoolean(),
                                in.readInt(),
                                in.readInt()));
    }

    static void writeMap(DataOutputStream out, Map.Entry<String, Integer> size) throws IOException {
        out.writeUTF(size.getKey());
        out.writeInt(size.getValue());
    }

    static void writeLatch(DataOutputStream out, Map.Entry<String, LatchTable.State> latch)
            throws IOException {
        out.writeUTF(latch.getKey());
        out.writeInt(latch.getValue().count());
    }

    public static Page<LatchInfo> latchPage(Payload response) {
        return readPage(response, in -> new LatchInfo(in.readUTF(), in.readInt()));
    }

    static void writeAtomicLong(DataOutputStream out, Map.Entry<String, Long> entry)
            throws IOException {
        out.writeUTF(entry.getKey());
        out.writeLong(entry.getValue());
    }

    public static Page<AtomicLongInfo> atomicLongPage(Payload response) {
        return readPage(response, in -> new AtomicLongInfo(in.readUTF(), in.readLong()));
    }

    public static Page<MapInfo> mapPage(Payload response) {
        return readPage(response, in -> new MapInfo(in.readUTF(), in.readInt()));
    }
}
