package dev.lockstep.examples.kv.server;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;

/**
 * Generates commands whose effects do not depend on how long a test takes: an expiry is either in
 * the past or hours away, and two relative expiries are never close to each other.
 */
final class RandomCommands {
    static final List<String> KEYS = List.of("a", "b", "ab", "");

    /** Absolute expiries start here, later than any relative one. */
    static final long FAR_FUTURE_SECONDS = 100_000_000_000L;

    /** A word in braces is a rule, and a star repeats it up to three times. */
    private static final String COMMANDS =
            """
            SET {key} {value}|SET {key} {integer}|SET {key} {value} {set}*|SET {key} {value} {ttl}
            SETNX {key} {value}|SETEX {key} {s} {value}|PSETEX {key} {ms} {value}
            GET {key}|GETSET {key} {value}|GETDEL {key}|GETEX {key} {getex}*|GETEX {key} {getex}
            MGET {key}*|MSET {pair}*|MSETNX {pair}*|APPEND {key} {value}|STRLEN {key}
            GETRANGE {key} {index} {index}|SUBSTR {key} {index} {index}
            SETRANGE {key} {offset} {value}|LCS {key} {key} {lcs}*
            SETBIT {key} {offset} {bit}|GETBIT {key} {offset}
            BITCOUNT {key} {index}*|BITCOUNT {key} {index} {index} {unit}
            DUMP {key}|RESTORE {key} {restore-ms} {dump} {restore}*
            RESTORE {key} 0 {dump} REPLACE
            INCR {key}|DECR {key}|INCRBY {key} {integer}|DECRBY {key} {integer}
            INCRBYFLOAT {key} {float}
            EXPIRE {key} {s} {if}*|PEXPIRE {key} {ms} {if}*|EXPIRE {key} {s} {if}
            EXPIREAT {key} {at-s} {if}*|PEXPIREAT {key} {at-ms} {if}*|PEXPIREAT {key} {at-ms} {if}
            TTL {key}|PTTL {key}|EXPIRETIME {key}|PEXPIRETIME {key}|PERSIST {key}
            DEL {key}*|UNLINK {key}*|EXISTS {key}*|TOUCH {key}*|TYPE {key}
            RENAME {key} {key}|RENAMENX {key} {key}|COPY {key} {key} {copy}*
            KEYS {glob}|SCAN 0 {scan}*|RANDOMKEY|DBSIZE|{server}|{transaction}""";

    private static final Map<String, String> RULES =
            Map.ofEntries(
                    Map.entry("key", String.join("|", KEYS)),
                    Map.entry("pair", "{key} {value}"),
                    Map.entry("value", "|x|lockstep|stepladder|é\r\0|\t1|{integer}|{float}"),
                    Map.entry("integer", "0|1|-1|7|-300|{limit}|{malformed}"),
                    Map.entry("limit", Long.MAX_VALUE + "|" + Long.MIN_VALUE),
                    Map.entry("malformed", "|x|+1|01|-0|1.5|9223372036854775808"),
                    Map.entry(
                            "float",
                            "0|1|0.5|-2.25|0.1|.5|5.|3e2|1E-2|0x10|inf|-inf|nan|1f|{malformed}"),
                    Map.entry("index", "0|1|3|-1|-2|-5|100|-100|{integer}"),
                    Map.entry("offset", "0|1|2|6|7|8|30|-1|{malformed}"),
                    Map.entry("bit", "0|1|0|1|{integer}"),
                    Map.entry("s", "{hours}|{hours}|{hours}|{edge}"),
                    Map.entry("ms", "{hours-ms}|{hours-ms}|{hours-ms}|{edge}"),
                    Map.entry("at-s", "100000000000|100000000001|9223372036854775|1|{edge}"),
                    Map.entry("at-ms", "100000000000000|100000000000499|100000000000500|1|{edge}"),
                    Map.entry("edge", "0|-1|{limit}|{malformed}"),
                    Map.entry("ttl", "EX {s}|PX {ms}|EXAT {at-s}|PXAT {at-ms}"),
                    Map.entry("set", "NX|XX|GET|KEEPTTL|{ttl}|{ttl}"),
                    Map.entry("getex", "PERSIST|{ttl}|{ttl}|{set}"),
                    Map.entry("restore-ms", "{hours-ms}|{hours-ms}|0|-1|{malformed}"),
                    Map.entry("unit", "BIT|BYTE"),
                    Map.entry("dump", "{valid-dump}|{valid-dump}|{value}"),
                    // This value has an ASCII checksum, which survives encoding as UTF-8.
                    Map.entry("valid-dump", "\0\4v650\t\000ZpxKV,*s"),
                    Map.entry("restore", "REPLACE|REPLACE|ABSTTL|IDLETIME {index}|FREQ {index}"),
                    Map.entry("if", "NX|XX|GT|LT"),
                    Map.entry("lcs", "LEN|IDX|IDX|WITHMATCHLEN|MINMATCHLEN {index}"),
                    Map.entry("copy", "REPLACE|REPLACE|DB 0|DB {integer}"),
                    Map.entry("glob", "*|a**|a*|?|*b|[ab]|[^a]*|[b-a]?|\\a|[a|"),
                    Map.entry("scan", "MATCH {glob}|COUNT {count}|TYPE STRING|TYPE list"),
                    Map.entry("count", "100|1000|0|-1|{malformed}"),
                    Map.entry(
                            "server",
                            "FLUSHDB {mode}*|FLUSHALL {mode}*|TIME|PING {value}*|ECHO {value}|{other}"),
                    Map.entry(
                            "other",
                            "OBJECT FREQ {key}|SELECT 0|SELECT 1|SCAN x|NOSUCHCOMMAND {key}*"),
                    Map.entry("mode", "SYNC|ASYNC"),
                    Map.entry("transaction", "MULTI|EXEC|DISCARD|UNWATCH|WATCH {key}*"));

    private final SplittableRandom random;
    private int expiries;

    RandomCommands(SplittableRandom random) {
        this.random = random;
    }

    /** Returns a command, sometimes in lower case or with a missing or extra argument. */
    List<String> next() {
        List<String> words = expand(COMMANDS);
        switch (random.nextInt(30)) {
            case 0 -> words.add("extra");
            case 1 -> words.subList(1 + random.nextInt(words.size()), words.size()).clear();
            case 2, 3 -> words.replaceAll(word -> word.toLowerCase(Locale.ROOT));
            default -> {}
        }
        return words;
    }

    /** Chooses one of the alternatives and expands its rules. */
    List<String> expand(String alternatives) {
        String[] choices = alternatives.split("[|\n]", -1);
        List<String> words = new ArrayList<>();
        for (String word : choices[random.nextInt(choices.length)].split(" ", -1)) {
            if (word.startsWith("{hours")) {
                long seconds = 3600L * (random.nextInt(10) * 10_000L + ++expiries);
                words.add(Long.toString(word.equals("{hours}") ? seconds : seconds * 1000));
            } else if (word.startsWith("{")) {
                for (int left = word.endsWith("*") ? random.nextInt(4) : 1; left > 0; left--) {
                    words.addAll(expand(RULES.get(word.substring(1, word.indexOf('}')))));
                }
            } else {
                words.add(word);
            }
        }
        return words;
    }
}
