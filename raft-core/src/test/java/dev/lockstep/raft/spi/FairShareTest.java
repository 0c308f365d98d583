package dev.lockstep.raft.spi;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class FairShareTest {
    @Test
    void oneOwnerGetsHalfOfABacklogAndSevenEighthsOfWhatIsStored() {
        assertThat(FairShare.BACKLOG.available(0, 800)).isEqualTo(400);
        assertThat(FairShare.STORED.available(0, 800)).isEqualTo(700);
    }

    @ParameterizedTest
    @EnumSource
    void availableIsTheMostThatKeepsTheOwnerWithinItsMultipleOfTheFreePart(FairShare share) {
        int multiple = share == FairShare.BACKLOG ? 1 : 7;
        for (int held = 0; held < 70; held++) {
            for (int free = -3; free < 70; free++) {
                int most = 0;
                while (held + most + 1 <= multiple * (free - most - 1)) {
                    most++;
                }
                assertThat(share.available(held, free)).as("%d, %d", held, free).isEqualTo(most);
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void greedyOwnersGetEqualSharesAndLeaveSpaceForAnother(FairShare share) {
        long[] held = new long[40];
        long free = 1 << 20;
        for (boolean grew = true; grew; ) {
            grew = false;
            for (int i = 0; i < held.length; i++) {
                if (share.allows(held[i], 100, free)) {
                    held[i] += 100;
                    free -= 100;
                    grew = true;
                }
            }
        }
        long largest = Arrays.stream(held).max().orElseThrow();
        assertThat(Arrays.stream(held).min().orElseThrow()).isGreaterThanOrEqualTo(largest - 100);
        assertThat(share.allows(0, 1000, free)).isTrue();
    }

    @ParameterizedTest
    @EnumSource
    void unlimitedResourceDoesNotOverflow(FairShare share) {
        assertThat(share.allows(1L << 60, 1L << 60, Long.MAX_VALUE)).isTrue();
    }
}
