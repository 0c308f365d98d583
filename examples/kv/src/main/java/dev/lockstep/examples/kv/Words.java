package dev.lockstep.examples.kv;

import dev.lockstep.examples.kv.store.Integers;
import dev.lockstep.examples.kv.store.Key;
import dev.lockstep.raft.model.Payload;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;

/**
 * A command as the client sent it.
 * @param all the command name followed by its arguments; never empty
 */
record Words(List<Payload> all) {
    /**
     * The minimum overhead of an argument in the log.
     */
    static final int WORD_BYTES = 8;

    /**
     * The overhead of an argument in memory: two objects and a list slot.
     */
    static final int HELD_WORD_BYTES = 56;

    Words {
        all = List.copyOf(all);
    }

    static Words of(String... words) {
        List<Payload> all = new ArrayList<>();
        for (String word : words) {
            all.add(Payload.of(word));
        }
        return new Words(all);
    }

    int weightBytes() {
        int sum = 0;
        for (Payload word : all) {
            sum += word.size() + WORD_BYTES;
        }
        return sum;
    }

    long heldBytes() {
        return heldBytes(weightBytes(), size());
    }

    /**
     * Estimates the memory that arguments use.
     * @param weightBytes their size in the log
     */
    static long heldBytes(long weightBytes, int words) {
        return weightBytes + (long) words * (HELD_WORD_BYTES - WORD_BYTES);
    }

    int size() {
        return all.size();
    }

    Payload bytes(int at) {
        return all.get(at);
    }

    String text(int at) {
        return all.get(at).asString();
    }

    String lower(int at) {
        return text(at).toLowerCase(Locale.ROOT);
    }

    boolean is(int at, String word) {
        return text(at).equalsIgnoreCase(word);
    }

    Key key(int at) {
        return Key.of(bytes(at));
    }

    /**
     * Returns the arguments from position {@code first} onward as keys.
     */
    List<Key> keys(int first) {
        return all.subList(first, size()).stream().map(Key::of).toList();
    }

    /**
     * Parses an argument as an integer.
     * @throws Refusal if it is not a valid 64-bit integer
     */
    long integer(int at) {
        OptionalLong value = Integers.parse(bytes(at));
        if (value.isEmpty()) {
            throw new Refusal(Integers.NOT_AN_INTEGER);
        }
        return value.getAsLong();
    }
}
