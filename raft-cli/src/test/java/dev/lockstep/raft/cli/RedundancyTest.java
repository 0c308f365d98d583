package dev.lockstep.raft.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.admin.api.Members;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each letter is a member: w is a witness, l a learner, j a joining member, any other a voter. */
class RedundancyTest {
    @ParameterizedTest
    @CsvSource({
        "abc, ab, UNSTATED, warning",
        "ab, a, UNSTATED, warning",
        "abcde, abcd, UNSTATED, warning",
        "abw, ab, UNSTATED, warning",
        "abcw, abw, UNSTATED, warning",
        "al, a, UNSTATED, warning",
        "abcd, abc, SAME, warning",
        "abcde, ab, LISTED, warning",
        "abcde, abc, UNSTATED, warning",
        "abcde, abc, LISTED, note",
        "abcd, abc, UNSTATED, note",
        "abcl, abc, UNSTATED, note",
        "abwl, abw, UNSTATED, note",
        "abcl, abd, SAME, note",
        "abc, abd, UNSTATED, nothing",
        "abcl, abcj, UNSTATED, nothing",
        "abc, abcj, UNSTATED, nothing"
    })
    void lossIsReported(String before, String after, Redundancy.Count count, String expected) {
        assertThat(of(after).lossSince(of(before), "g", count).orElse("nothing"))
                .startsWith(expected);
    }

    private static Redundancy of(String nodes) {
        return Redundancy.of(
                new Members(
                        1,
                        true,
                        matching(nodes, "[^lj]"),
                        List.of(),
                        matching(nodes, "[lj]"),
                        matching(nodes, "j"),
                        matching(nodes, "w")));
    }

    private static List<String> matching(String nodes, String pattern) {
        return nodes.chars().mapToObj(Character::toString).filter(n -> n.matches(pattern)).toList();
    }
}
