package dev.lockstep.examples.bank;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class PlacementTest {
    @Test
    void addedShardTakesItsShareAndMovesNothingElse() {
        Placement four = new Placement(Placement.SHARDS.subList(0, 4));
        Placement five = new Placement(Placement.SHARDS);
        assertThat(
                        IntStream.range(0, 1_000)
                                .mapToObj(i -> "account-" + i)
                                .filter(name -> !four.shardOf(name).equals(five.shardOf(name)))
                                .map(five::shardOf))
                .hasSizeBetween(150, 250)
                .containsOnly("shard-5");
    }
}
