package dev.lockstep.raft.coordination.state.data;

import dev.lockstep.raft.coordination.state.structure.QuotaPool;
import dev.lockstep.raft.coordination.state.structure.Right;
import dev.lockstep.raft.coordination.state.structure.Structure;
import dev.lockstep.raft.coordination.state.structure.Wire;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.SnapshotSource;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/** Holds the atomic longs that are not zero. Every command responds with the previous value. */
public final class CounterTable implements Structure {
    public static final int ID = 4;
    public static final int ADD = 1;
    public static final int SET = 2;
    public static final int COMPARE_AND_SET = 3;
    public static final int GET = 4;

    /** A map entry and a boxed value. */
    private static final int COUNTER_BYTES = 64;

    private final AtomicLong heapBytes = new AtomicLong();
    private final NavigableMap<String, Long> values = new ConcurrentSkipListMap<>();
    private final PrefixAccounts accounts;

    public CounterTable(PrefixAccounts accounts) {
        this.accounts = accounts;
    }

    public static Payload add(String name, long delta) {
        return request(ADD, name, delta);
    }

    public static Payload set(String name, long value) {
        return request(SET, name, value);
    }

    public static Payload compareAndSet(String name, long expected, long value) {
        return request(COMPARE_AND_SET, name, expected, value);
    }

    public static Payload get(String name) {
        return request(GET, name);
    }

    private static Payload request(int operation, String name, long... arguments) {
        return Wire.request(
                ID,
                operation,
                out -> {
                    out.writeUTF(name);
                    for (long argument : arguments) {
                        out.writeLong(argument);
                    }
                });
    }

    @Override
    public QuotaPool pool() {
        return QuotaPool.DATA;
    }

    @Override
    public long heapBytes() {
        return heapBytes.get();
    }

    @Override
    public long heapBytesUnder(Right right) {
        return right.scope() == Right.Scope.NAMES
                ? list(right.prefix(), "").mapToLong(each -> bytesOf(each.getKey())).sum()
                : 0;
    }

    /** Returns the atomic longs whose names have a prefix and sort after a name. */
    public Stream<Map.Entry<String, Long>> list(String prefix, String after) {
        return Wire.withPrefix(values, prefix, after);
    }

    @Override
    public Operation decode(DataInputStream in) throws IOException {
        int operation = in.readByte();
        String name = Wire.checkName(in.readUTF());
        long argument = in.readLong();
        return switch (operation) {
            case ADD ->
                    Operation.growing(
                            () -> growth(name, argument),
                            context -> store(name, value(name) + argument));
            case SET ->
                    Operation.growing(
                            () -> growth(name, argument), context -> store(name, argument));
            case COMPARE_AND_SET -> {
                long update = in.readLong();
                yield Operation.growing(
                        () -> argument == 0 ? growth(name, update) : 0,
                        context ->
                                value(name) == argument
                                        ? store(name, update)
                                        : Payload.of(value(name)));
            }
            default -> throw new IllegalArgumentException("unknown atomic long command");
        };
    }

    private long growth(String name, long valueIfAbsent) {
        return valueIfAbsent == 0 || values.containsKey(name) ? 0 : bytesOf(name);
    }

    private static long bytesOf(String name) {
        return COUNTER_BYTES + QuotaPool.heapBytes(name);
    }

    private long value(String name) {
        return values.getOrDefault(name, 0L);
    }

    private Payload store(String name, long value) {
        Long previous = value == 0 ? values.remove(name) : values.put(name, value);
        long deltaBytes = (value == 0 ? 0 : bytesOf(name)) - (previous == null ? 0 : bytesOf(name));
        heapBytes.addAndGet(deltaBytes);
        accounts.add(pool(), "", name, deltaBytes);
        return Payload.of(previous == null ? 0 : previous);
    }

    @Override
    public Payload query(DataInputStream in) throws IOException {
        if (in.readByte() != GET) {
            throw new IllegalArgumentException("unknown atomic long query");
        }
        return Payload.of(value(in.readUTF()));
    }

    @Override
    public SnapshotSource snapshot() {
        Map<String, Long> copy = new TreeMap<>(values);
        return out -> {
            out.writeInt(copy.size());
            for (Map.Entry<String, Long> entry : copy.entrySet()) {
                out.writeUTF(entry.getKey());
                out.writeLong(entry.getValue());
            }
        };
    }

    @Override
    public void restore(DataInputStream in) throws IOException {
        values.clear();
        for (int left = in.readInt(); left > 0; left--) {
            values.put(in.readUTF(), in.readLong());
        }
        heapBytes.set(values.keySet().stream().mapToLong(CounterTable::bytesOf).sum());
    }
}
