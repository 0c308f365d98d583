package dev.lockstep.raft.testkit.upgrade;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.testkit.diagnosis.Values;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds data that was lost when a release read bytes and wrote them again, without knowing their
 * format.
 *
 * <p>Text must keep each of its quoted strings, numbers and words. JSON field names and nulls do
 * not count, so a field may be added, or renamed if its value is carried over. Binary data has no
 * visible values and must keep its bytes. Order is ignored in both, because that of a hash table
 * can differ between processes.
 */
final class StoredValues {
    private static final Pattern TOKEN =
            Pattern.compile("(\"(?:[^\"\\\\]++|\\\\.)*+\")(\\s*+:)?|[^\\s\"{}\\[\\],:;=]++");
    private static final int SHOWN_VALUES = 5;

    private StoredValues() {}

    /** Describes the data of {@code original} that {@code rewritten} lacks, if there is any. */
    static Optional<String> lost(Payload original, Payload rewritten) {
        if (Values.isBinary(original)) {
            return Arrays.equals(sorted(original), sorted(rewritten))
                    ? Optional.empty()
                    : Optional.of("the bytes differ");
        }
        Map<String, Integer> available = new HashMap<>();
        values(rewritten).forEach(value -> available.merge(value.text(), 1, Integer::sum));
        List<String> missing = new ArrayList<>();
        for (Value value : values(original)) {
            if (available.merge(value.text(), -1, Integer::sum) < 0
                    && missing.size() < SHOWN_VALUES) {
                missing.add(value.name() + value.text());
            }
        }
        return missing.isEmpty()
                ? Optional.empty()
                : Optional.of("missing " + String.join(", ", missing));
    }

    /**
     * Returns whether two snapshots of the same code hold the same data. Field names count here,
     * because they can be the keys of a map.
     */
    static boolean same(Payload a, Payload b) {
        return Values.isBinary(a) || Values.isBinary(b)
                ? Arrays.equals(sorted(a), sorted(b))
                : sortedTokens(a).equals(sortedTokens(b));
    }

    private static List<String> sortedTokens(Payload text) {
        return TOKEN.matcher(text.asString()).results().map(MatchResult::group).sorted().toList();
    }

    private record Value(String name, String text) {}

    private static List<Value> values(Payload text) {
        List<Value> values = new ArrayList<>();
        String name = "";
        for (Matcher token = TOKEN.matcher(text.asString()); token.find(); ) {
            if (token.group(2) != null) {
                name = token.group();
            } else if (!token.group().equals("null")) {
                values.add(new Value(name, token.group()));
            }
        }
        return values;
    }

    private static byte[] sorted(Payload payload) {
        byte[] bytes = payload.toByteArray();
        Arrays.sort(bytes);
        return bytes;
    }
}
