package dev.lockstep.raft.coordination.state;

import dev.lockstep.raft.coordination.map.Compare;
import dev.lockstep.raft.coordination.map.KeyValue;
import dev.lockstep.raft.coordination.map.Listing;
import dev.lockstep.raft.coordination.map.MapChange;
import dev.lockstep.raft.coordination.map.Transaction;
import dev.lockstep.raft.coordination.map.Write;
import dev.lockstep.raft.model.EventBatch;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.PublishedEvent;
import dev.lockstep.raft.model.Stamped;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Encodes and validates the messages of maps. See docs/internals/coordination-data-format.md. */
public final class MapFormat {
    static final int ID = 3;
    static final int COMMIT = 1;
    static final int GET = 2;
    static final int PAGE = 3;

    static final int FAILED = 0;
    static final int SUCCEEDED = 1;
    static final int NO_LEASE = 2;

    private static final int EXISTS = 0;
    private static final int REVISION = 1;
    private static final int VALUE = 2;

    private static final int MAX_KEY_LENGTH = 512;
    private static final int MAX_VALUE_BYTES = 256 * 1024;
    private static final int MAX_ITEMS = 128;

    private MapFormat() {}

    /** A page, with the revision that last changed any key of the map, or 0 if the map is empty. */
    public record Page(Listing listing, long mapRevision) {}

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

    private static String checkKey(String key) {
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

    public static Payload commit(String map, Transaction transaction) {
        return Wire.request(
                ID,
                COMMIT,
                out -> {
                    out.writeUTF(map);
                    out.writeByte(checkCount(transaction.conditions().size()));
                    for (Compare condition : transaction.conditions()) {
                        writeCondition(out, condition);
                    }
                    writeBranch(out, transaction.onSuccess());
                    writeBranch(out, transaction.onFailure());
                });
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
        out.writeByte(checkCount(writes.size()));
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
        if (command.byteAt(0) != ID) {
            return List.of();
        }
        Transaction transaction =
                Wire.decode(
                        command.from(2),
                        in -> {
                            checkName(in.readUTF());
                            return readTransaction(in);
                        });
        return Stream.concat(transaction.onSuccess().stream(), transaction.onFailure().stream())
                .map(write -> write instanceof Write.Put put ? put.lease() : 0L)
                .filter(lease -> lease != 0)
                .toList();
    }

    static Transaction readTransaction(DataInputStream in) throws IOException {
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

    public static Transaction.Result result(Payload response) {
        long number = response.from(1).asLong();
        if (response.byteAt(0) == NO_LEASE) {
            throw new NotDone(
                    NotDone.Reason.REFUSED,
                    "lease "
                            + number
                            + " has ended or never existed, so nothing was written; use a new lease");
        }
        return new Transaction.Result(response.byteAt(0) == SUCCEEDED, number);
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
