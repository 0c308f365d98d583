package dev.lockstep.raft.coordination.state.data;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.coordination.state.structure.QuotaPool;
import dev.lockstep.raft.coordination.state.structure.Right;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class PrefixAccountsTest {
    private static final List<String> PREFIXES = List.of("", "a", "aa", "aab", "ab", "abb", "ba");
    private static final List<String> KEYS =
            List.of("a", "aa", "aaa", "aabx", "aac", "ab", "abbx", "abc", "ac", "b", "bax", "c");

    private final PrefixAccounts accounts = new PrefixAccounts(List.of());

    /** Each key has its own bit as its size, so that a sum identifies its keys. */
    @BeforeEach
    void fill() {
        PREFIXES.forEach(prefix -> held(prefix, List.of()));
        for (String key : KEYS) {
            accounts.add(QuotaPool.DATA, "m", key, 3 * size(key));
            accounts.add(QuotaPool.DATA, "m", key, -2 * size(key));
            accounts.add(QuotaPool.DATA, "ma", key, 1 << 20);
        }
    }

    private static long size(String key) {
        return 1L << KEYS.indexOf(key);
    }

    private long held(String prefix, List<String> foreign) {
        Tenant tenant = Tenant.of("t" + prefix, List.of(Right.keys(true, "m", prefix)));
        return accounts.heldBy(
                tenant,
                QuotaPool.DATA,
                !foreign.isEmpty(),
                right -> foreign.contains(right.prefix()));
    }

    private static long expected(String prefix, List<String> foreign) {
        return KEYS.stream()
                .filter(key -> key.startsWith(prefix))
                .filter(
                        key ->
                                foreign.stream()
                                        .noneMatch(
                                                other ->
                                                        other.length() > prefix.length()
                                                                && key.startsWith(other)))
                .mapToLong(PrefixAccountsTest::size)
                .sum();
    }

    @Test
    void prefixIsChargedForAllButItsForeignNestedPrefixes() {
        for (int subset = 0; subset < 1 << PREFIXES.size(); subset++) {
            int bits = subset;
            List<String> foreign =
                    PREFIXES.stream()
                            .filter(each -> (bits & (1 << PREFIXES.indexOf(each))) != 0)
                            .toList();
            for (String prefix : PREFIXES) {
                assertThat(held(prefix, foreign))
                        .as("'%s' without %s", prefix, foreign)
                        .isEqualTo(expected(prefix, foreign));
            }
        }
    }

    @Test
    void reportCountsEachByteForItsLongestPrefix() {
        for (String prefix : PREFIXES) {
            assertThat(accounts.byClient(QuotaPool.DATA))
                    .containsEntry("t" + prefix, expected(prefix, PREFIXES));
        }
    }
}
