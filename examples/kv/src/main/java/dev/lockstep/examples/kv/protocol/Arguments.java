package dev.lockstep.examples.kv.protocol;

import dev.lockstep.examples.kv.store.Key;
import dev.lockstep.examples.kv.value.Integers;
import dev.lockstep.raft.model.Payload;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;

/**
 * A command as the client sent it.
 *
 * @param all the command name followed by its arguments; never empty
 */
public record Arguments(List<Payload> all) {
    /** The minimum overhead of an argument in the log. */
    static final int LOG_OVERHEAD_BYTES = 8;

    /** The overhead of an argument in memory: two objects and a list slot. */
    static final int MEMORY_OVERHEAD_BYTES = 56;

    static final int MAX_NAME_BYTES = 32;

    public Arguments {
        all = List.copyOf(all);
    }

    public static Arguments of(String... words) {
        List<Payload> all = new ArrayList<>();
        for (String word : words) {
            all.add(Payload.of(word));
        }
        return new Arguments(all);
    }

    public int logBytes() {
        int sum = 0;
        for (Payload word : all) {
            sum += word.size() + LOG_OVERHEAD_BYTES;
        }
        return sum;
    }

    public long memoryBytes() {
        return memoryBytes(logBytes(), size());
    }

    /**
     * Estimates the memory that arguments use.
     *
     * @param logBytes their size in the log
     */
    static long memoryBytes(long logBytes, int words) {
        return logBytes + (long) words * (MEMORY_OVERHEAD_BYTES - LOG_OVERHEAD_BYTES);
    }

    /** Returns the lower-case command name, or an empty string if it is missing or too long. */
    public static String commandOf(List<Payload> words) {
        return words.isEmpty() || words.get(0).size() > MAX_NAME_BYTES
                ? ""
                : words.get(0).asString().toLowerCase(Locale.ROOT);
    }

    public int size() {
        return all.size();
    }

    public Payload bytes(int at) {
        return all.get(at);
    }

    public String text(int at) {
        return all.get(at).asString();
    }

    public String lower(int at) {
        return text(at).toLowerCase(Locale.ROOT);
    }

    public boolean is(int at, String word) {
        return text(at).equalsIgnoreCase(word);
    }

    public Key key(int at) {
        return Key.of(bytes(at));
    }

    /** Returns the arguments from position {@code first} onward as keys. */
    public List<Key> keys(int first) {
        return all.subList(first, size()).stream().map(Key::of).toList();
    }

    /**
     * Parses an argument as an integer.
     *
     * @throws CommandException if it is not a valid 64-bit integer
     */
    public long integer(int at) {
        OptionalLong value = Integers.parse(bytes(at));
        if (value.isEmpty()) {
            throw new CommandException(Integers.NOT_AN_INTEGER);
        }
        return value.getAsLong();
    }

    /** Parses the integer that follows an option. A missing one is a syntax error. */
    public long optionInteger(int at) {
        if (at >= size()) {
            throw CommandException.syntax();
        }
        return integer(at);
    }
}
