package dev.lockstep.raft.shards;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ShardNamesTest {
    @ParameterizedTest
    @CsvSource({
        "orders-1-of-4, 1",
        "orders-eu-1-of-4, -1",
        "orders2-1-of-8, -1",
        "orders-1-of-4-old, -1",
        "orders-4-of-4, -1",
        "orders-directory, -1"
    })
    void onlyTheWholeNameOfAShardHasANumber(String group, int number) {
        assertThat(new ShardNames("orders", 4).numberOf(group)).isEqualTo(number);
    }
}
