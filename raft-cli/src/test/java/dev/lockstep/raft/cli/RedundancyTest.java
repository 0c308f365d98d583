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
        "abc, ab, false, warning",
        "ab, a, false, warning",
        "abcde, abcd, false, warning",
        "abw, ab, false, warning",
        "abcw, abw, false, warning",
        "al, a, false, warning",
        "abcd, abc, true, warning",
        "abcd, abc, false, note",
        "abcl, abc, false, note",
        "abwl, abw, false, note",
        "abcl, abd, true, note",
        "abc, abd, false, nothing",
        "abcl, abcj, false, nothing",
        "abc, abcj, false, nothing"
    })
    void lossIsReported(String before, String after, boolean isReplacement, String expected) {
        assertThat(of(after).lossSince(of(before), "g", isReplacement).orElse("nothing"))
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
