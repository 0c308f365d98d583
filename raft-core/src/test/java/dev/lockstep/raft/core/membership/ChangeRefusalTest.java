package dev.lockstep.raft.core.membership;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ChangeRefusalTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            textBlock =
                    """
                    RESTORING_OR_COMPARING | learner n4 waits for its state to be compared with the voters'; try again
                    ALREADY_MEMBER         | the membership was not changed: n4 is already a member
                    OTHER                  | n4 is a member as n4/1 but now runs with a new directory as n4/2: replace it
                    OTHER                  | learner n4 has not caught up with the log
                    """)
    void sentencesOfReleasedLeadersAreRecognized(ChangeRefusal expected, String sentence) {
        assertThat(ChangeRefusal.of(sentence)).isEqualTo(expected);
    }
}
