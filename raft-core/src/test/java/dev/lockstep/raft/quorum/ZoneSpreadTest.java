package dev.lockstep.raft.quorum;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.NodeId;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ZoneSpreadTest {
    private static List<NodeId> nodes(String digits) {
        return digits.chars().mapToObj(digit -> NodeId.of(Character.toString(digit))).toList();
    }

    /** Nodes are digits, which index the one-letter zones. A question mark is an unknown zone. */
    @ParameterizedTest
    @CsvSource({
        // zones, voters, outgoing, witnesses, down, survives, fatal zones
        "abc,   012,   '',  '', '', true,  ''",
        "aab,   012,   '',  '', '', false, a",
        "aAb,   012,   '',  '', '', false, a",
        "a,     0,     '',  '', '', false, a",
        "aabb,  0123,  '',  '', '', false, ab",
        "aabc,  0123,  '',  '', '', false, a",
        "aabbc, 01234, '',  '', '', true,  ''",
        "ab?,   012,   '',  '', '', false, ''",
        "aa?,   012,   '',  '', '', false, a",
        "???,   012,   '',  '', '', false, ''",
        "abcd?, 01234, '',  '', '', true,  ''",
        "abc??, 01234, '',  '', '', false, ''",
        "abca,  012,   013, '', '', false, a",
        "abca,  013,   012, '', '', false, a",
        "abcc,  012,   013, '', '', true,  ''",
        "abc,   012,   '',  2,  '', true,  ''",
        "aba,   012,   '',  2,  '', false, a",
        "abc,   012,   '',  12, '', false, a",
        "abc,   012,   '',  '', 2,  false, ab",
        "abcde, 01234, '',  '', 2,  true,  ''"
    })
    void groupSurvivesOnlyIfAKnownQuorumWithAFullReplicaRemains(
            String zones,
            String voters,
            String outgoing,
            String witnesses,
            String down,
            boolean survives,
            String fatal) {
        ZoneSpread spread =
                ZoneSpread.of(
                        nodes(voters),
                        nodes(outgoing),
                        nodes(witnesses),
                        node -> {
                            char zone = zones.charAt(Integer.parseInt(node.value()));
                            return zone == '?' ? null : Character.toString(zone);
                        },
                        nodes(down)::contains);
        assertThat(spread.survives()).isEqualTo(survives);
        assertThat(String.join("", spread.fatalZones())).isEqualTo(fatal);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "east 1", "a=b", "$(ZONE)", "zürich"})
    void invalidNameIsRejected(String zone) {
        assertThatThrownBy(() -> ZoneSpread.checkName(zone))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("zone name");
    }
}
