package dev.lockstep.raft.coordination.state.data;

import dev.lockstep.raft.coordination.map.Compare;
import dev.lockstep.raft.coordination.map.KeyValue;
import dev.lockstep.raft.coordination.map.Listing;
import dev.lockstep.raft.coordination.map.MapChange;
import dev.lockstep.raft.coordination.map.Transaction;
import dev.lockstep.raft.coordination.map.Write;
import dev.lockstep.raft.coordination.state.structure.Wire;
import dev.lockstep.raft.model.EventBatch;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.PublishedEvent;
import dev.lockstep.raft.model.Stamped;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Encodes and validates the messages of maps. See docs/internals/coordination-data-format.md. */
public final class MapFormat {
    public static final int ID = 3;
    static final int COMMIT = 1;
    public static final int GET = 2;
    public static final int PAGE = 3;
    static final int EXTENDED_COMMIT = 4;
    public static final int EXPIRE = 5;

    static final int FAILED = 0;
    static final int SUCCEEDED = 1;
    static final int NO_LEASE = 2;
    static final int TOO_MANY_KEYS = 3;

    private static final int EXISTS = 0;
    private static final int REVISION = 1;
    private static final int VALUE = 2;

    private static final int EXPIRING_PUT = 2;
    private static final int DELETE_PREFIX = 3;

    private static final int MAX_KEY_LENGTH = 512;
    private static final int MAX_VALUE_BYTES = 256 * 1024;
    private static final int MAX_ITEMS = 128;

    private MapFormat() {}

    /** A page, with the revision that last changed any key of the map, or 0 if the map is empty. */
    public record Page(Listing listing, long mapRevision) {}

    /** A decoded transaction. */
    public record Commit(String map, Transaction transaction) {}

    /** The length keeps one map's topics from being a prefix of another's. */
    public static String topic(String map, String keyPrefix) {
        return "m/" + map.length() + "/" + map + keyPrefix;
    }

    public static String checkName(String map) {
        return checkPrefix(Wire.checkName(map));
    }

    public static String checkPrefix(String prefix) {
        checkSize("the length of a key", prefix.length(), MAX_KEY_LENGTH);
        // Topics travel as UTF-8, which would replace half of a surrogate pair.
        if (prefix.codePoints().anyMatch(c -> Character.getType(c) == Character.SURROGATE)) {
            throw new IllegalArgumentException(
                    "keys and map names must be valid Unicode, without unpaired surrogates");
        }
        return prefix;
    }

    public static String checkKey(String key) {
        if (key.isEmpty()) {
            throw new IllegalArgumentException("a key must not be empty");
        }
        return checkPrefix(key);
    }

    private static int checkSize(String what, int size, int max) {
        if (size < 0 || size > max) {
            throw new IllegalArgumentException(what + " is limited to " + max + ", but is " + size);
        }
        return size;
    }

    private static int checkCount(int count) {
        return checkSize("the number of conditions, or of writes in a branch,", count, MAX_ITEMS);
    }

    private static int checkValueSize(int size) {
        return checkSize("the size of a value in bytes", size, MAX_VALUE_BYTES);
    }

    public static Payload checkValue(Payload value) {
        checkValueSize(value.size());
        return value;
    }

    /** Encodes a command that responds with 1 if further keys have expired, and otherwise 0. */
    public static Payload expire() {
        return Wire.request(ID, EXPIRE, out -> {});
    }

    /** Uses the extended command only if the transaction has an item that the plain one lacks. */
    public static Payload commit(String map, Transaction transaction) {
        checkTotals(transaction);
        List<Compare> conditions = transaction.conditions();
        List<Compare.Held> locks = locksOf(transaction);
        List<Write> alsoOnSuccess = select(transaction.onSuccess(), true);
        List<Write> alsoOnFailure = select(transaction.onFailure(), true);
        boolean extended = !locks.isEmpty() || !alsoOnSuccess.isEmpty() || !alsoOnFailure.isEmpty();
        return Wire.request(
                ID,
                extended ? EXTENDED_COMMIT : COMMIT,
                out -> {
                    out.writeUTF(map);
                    out.writeByte(conditions.size() - locks.size());
                    for (Compare condition : conditions) {
                        if (!(condition instanceof Compare.Held)) {
                            writeCondition(out, condition);
                        }
                    }
                    writeBranch(out, select(transaction.onSuccess(), false));
                    writeBranch(out, select(transaction.onFailure(), false));
                    if (extended) {
                        writeLocks(out, locks);
                        writeExtendedWrites(out, alsoOnSuccess);
                        writeExtendedWrites(out, alsoOnFailure);
                    }
                });
    }

    private static List<Compare.Held> locksOf(Transaction transaction) {
        List<Compare.Held> locks = new ArrayList<>(0);
        for (Compare condition : transaction.conditions()) {
            if (condition instanceof Compare.Held lock) {
                locks.add(lock);
            }
        }
        return locks;
    }

    /** Returns the writes that only the extended command can hold, or the others. */
    private static List<Write> select(List<Write> branch, boolean extended) {
        List<Write> selected = new ArrayList<>(0);
        for (Write write : branch) {
            if (extended != (write instanceof Write.Put || write instanceof Write.Delete)) {
                selected.add(write);
            }
        }
        return selected;
    }

    private static Transaction checkTotals(Transaction transaction) {
        checkCount(transaction.conditions().size());
        checkCount(transaction.onSuccess().size());
        checkCount(transaction.onFailure().size());
        return transaction;
    }

    private static void writeLocks(DataOutputStream out, List<Compare.Held> locks)
            throws IOException {
        out.writeByte(locks.size());
        for (Compare.Held lock : locks) {
            out.writeUTF(Wire.checkName(lock.name()));
            out.writeLong(lock.token());
            out.writeBoolean(lock.orReadLock());
        }
    }

    private static void writeExtendedWrites(DataOutputStream out, List<Write> writes)
            throws IOException {
        out.writeByte(writes.size());
        for (Write write : writes) {
            if (write instanceof Write.ExpiringPut expiring) {
                out.writeUTF(checkKey(expiring.put().key()));
                out.writeByte(EXPIRING_PUT);
                writeValue(out, expiring.put().value());
                out.writeLong(expiring.put().lease());
                out.writeLong(expiring.ttl().toMillis());
            } else {
                Write.DeletePrefix deletion = (Write.DeletePrefix) write;
                out.writeUTF(checkPrefix(deletion.prefix()));
                out.writeByte(DELETE_PREFIX);
                out.writeInt(deletion.limit());
            }
        }
    }

    private static void writeCondition(DataOutputStream out, Compare condition) throws IOException {
        out.writeUTF(checkKey(condition.key()));
        if (condition instanceof Compare.Revision revision) {
            out.writeByte(REVISION);
            out.writeLong(revision.modRevision());
        } else if (condition instanceof Compare.Value value) {
            out.writeByte(VALUE);
            writeValue(out, value.value());
        } else {
            out.writeByte(EXISTS);
        }
    }

    private static void writeBranch(DataOutputStream out, List<Write> writes) throws IOException {
        out.writeByte(writes.size());
        for (Write write : writes) {
            out.writeUTF(checkKey(write.key()));
            out.writeBoolean(write instanceof Write.Put);
            if (write instanceof Write.Put put) {
                writeValue(out, put.value());
                out.writeLong(put.lease());
            }
        }
    }

    /** Returns the leases to which a command may bind keys. */
    public static List<Long> leasesOf(Payload command) {
        if (command.byteAt(0) != ID || command.byteAt(1) == EXPIRE) {
            return List.of();
        }
        Transaction transaction =
                Wire.decode(command.from(1), in -> readCommit(in.readByte(), in)).transaction();
        return Stream.concat(transaction.onSuccess().stream(), transaction.onFailure().stream())
                .map(MapFormat::leaseOf)
                .filter(lease -> lease != 0)
                .toList();
    }

    /** Returns the lease to which a change binds its key, or 0. */
    public static long leaseOf(Write write) {
        if (write instanceof Write.ExpiringPut expiring) {
            return expiring.put().lease();
        }
        return write instanceof Write.Put put ? put.lease() : 0;
    }

    /** Reads the fields of either kind of commit. */
    public static Commit readCommit(int operation, DataInputStream in) throws IOException {
        if (operation != COMMIT && operation != EXTENDED_COMMIT) {
            throw new IllegalArgumentException("unknown map command");
        }
        String map = checkName(in.readUTF());
        Transaction plain = readTransaction(in);
        return new Commit(map, operation == COMMIT ? plain : readExtension(plain, in));
    }

    private static Transaction readExtension(Transaction plain, DataInputStream in)
            throws IOException {
        List<Compare> conditions = new ArrayList<>(plain.conditions());
        for (int left = in.readUnsignedByte(); left > 0; left--) {
            conditions.add(
                    new Compare.Held(
                            Wire.checkName(in.readUTF()), in.readLong(), in.readBoolean()));
        }
        return checkTotals(
                new Transaction(
                        conditions,
                        plusExtendedWrites(plain.onSuccess(), in),
                        plusExtendedWrites(plain.onFailure(), in)));
    }

    private static List<Write> plusExtendedWrites(List<Write> plain, DataInputStream in)
            throws IOException {
        List<Write> writes = new ArrayList<>(plain);
        for (int left = in.readUnsignedByte(); left > 0; left--) {
            String key = checkPrefix(in.readUTF());
            writes.add(
                    switch (in.readByte()) {
                        case EXPIRING_PUT ->
                                new Write.Put(checkKey(key), readValue(in), in.readLong())
                                        .withTtl(Duration.ofMillis(in.readLong()));
                        case DELETE_PREFIX ->
                                new Write.DeletePrefix(key, in.readInt(), key.isEmpty());
                        default -> throw new IllegalArgumentException("unknown kind of write");
                    });
        }
        return writes;
    }

    private static Transaction readTransaction(DataInputStream in) throws IOException {
        List<Compare> conditions = new ArrayList<>();
        for (int left = checkCount(in.readUnsignedByte()); left > 0; left--) {
            String key = checkKey(in.readUTF());
            conditions.add(
                    switch (in.readByte()) {
                        case EXISTS -> Compare.exists(key);
                        case REVISION -> Compare.revision(key, in.readLong());
                        case VALUE -> Compare.value(key, readValue(in));
                        default -> throw new IllegalArgumentException("unknown kind of condition");
                    });
        }
        return new Transaction(conditions, readBranch(in), readBranch(in));
    }

    private static List<Write> readBranch(DataInputStream in) throws IOException {
        List<Write> writes = new ArrayList<>();
        for (int left = checkCount(in.readUnsignedByte()); left > 0; left--) {
            String key = checkKey(in.readUTF());
            writes.add(
                    switch (in.readByte()) {
                        case 0 -> Write.delete(key);
                        case 1 -> new Write.Put(key, readValue(in), in.readLong());
                        default -> throw new IllegalArgumentException("unknown kind of write");
                    });
        }
        return writes;
    }

    static Payload outcome(int status, long number) {
        return Wire.encode(
                out -> {
                    out.writeByte(status);
                    out.writeLong(number);
                });
    }

    /** Adds the number of keys that were deleted by prefix, for an extended commit. */
    static Payload withDeletedKeys(Payload outcome, int deletedKeys) {
        return Wire.encode(
                out -> {
                    out.write(outcome.toByteArray());
                    out.writeInt(deletedKeys);
                });
    }

    /** Returns the number of keys that an extended commit deleted by prefix. */
    public static int deletedKeys(Payload response) {
        checkApplied(response);
        return response.from(1 + Long.BYTES).asByteBuffer().getInt();
    }

    public static boolean isLeaseMissing(Payload response) {
        return response.byteAt(0) == NO_LEASE;
    }

    public static Transaction.Result result(Payload response) {
        checkApplied(response);
        return new Transaction.Result(response.byteAt(0) == SUCCEEDED, number(response));
    }

    private static long number(Payload response) {
        return response.from(1).asByteBuffer().getLong();
    }

    private static void checkApplied(Payload response) {
        if (response.byteAt(0) == TOO_MANY_KEYS) {
            throw new NotDone(
                    NotDone.Reason.REFUSED,
                    "one revision can delete at most "
                            + PrefixDeletion.MAX_KEYS
                            + " keys or "
                            + PrefixDeletion.MAX_CHARACTERS
                            + " characters of keys by prefix, so nothing was changed; call"
                            + " deletePrefix(prefix, limit) until it returns 0");
        }
        if (isLeaseMissing(response)) {
            throw new NotDone(
                    NotDone.Reason.REFUSED,
                    "lease "
                            + number(response)
                            + " has ended or never existed, so nothing was written; use a new lease");
        }
    }

    public static Payload get(String map, String key) {
        return Wire.request(
                ID,
                GET,
                out -> {
                    out.writeUTF(map);
                    out.writeUTF(checkKey(key));
                });
    }

    public static Payload pageQuery(String map, String prefix, String afterKey, int limit) {
        if (limit < 1) {
            throw new IllegalArgumentException("limit must be positive, but is " + limit);
        }
        return Wire.request(
                ID,
                PAGE,
                out -> {
                    out.writeUTF(map);
                    out.writeUTF(checkPrefix(prefix));
                    out.writeUTF(checkPrefix(afterKey));
                    out.writeInt(limit);
                });
    }

    public static Page page(Stamped response) {
        return Wire.decode(
                response.answer(),
                in -> {
                    List<KeyValue> entries = new ArrayList<>();
                    while (in.readBoolean()) {
                        entries.add(readEntry(in, in.readUTF()));
                    }
                    return new Page(
                            new Listing(entries, response.index(), in.readBoolean()),
                            in.readLong());
                });
    }

    /** Decodes an event's data or the response to a get. */
    public static Optional<KeyValue> entry(String key, Payload data) {
        return data.size() == 0
                ? Optional.empty()
                : Optional.of(Wire.decode(data, in -> readEntry(in, key)));
    }

    static Payload encode(@Nullable KeyValue entry) {
        return entry == null ? Payload.EMPTY : Wire.encode(out -> writeEntry(out, entry));
    }

    public static MapChange change(String map, EventBatch batch) {
        int keyOffset = topic(map, "").length();
        List<KeyValue> puts = new ArrayList<>();
        List<String> deletes = new ArrayList<>();
        for (PublishedEvent event : batch.events()) {
            String key = event.topic().substring(keyOffset);
            entry(key, event.data()).ifPresentOrElse(puts::add, () -> deletes.add(key));
        }
        return new MapChange(batch.index(), puts, deletes);
    }

    static void writeEntry(DataOutputStream out, KeyValue entry) throws IOException {
        writeValue(out, entry.value());
        out.writeLong(entry.createRevision());
        out.writeLong(entry.modRevision());
        out.writeLong(entry.lease());
    }

    static KeyValue readEntry(DataInputStream in, String key) throws IOException {
        return new KeyValue(key, readValue(in), in.readLong(), in.readLong(), in.readLong());
    }

    private static void writeValue(DataOutputStream out, Payload value) throws IOException {
        out.writeInt(checkValueSize(value.size()));
        out.write(value.toByteArray());
    }

    private static Payload readValue(DataInputStream in) throws IOException {
        byte[] bytes = new byte[checkValueSize(in.readInt())];
        in.readFully(bytes);
        return Payload.wrap(bytes);
    }
}
