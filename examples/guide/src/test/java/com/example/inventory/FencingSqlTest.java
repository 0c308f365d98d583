package com.example.inventory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the manual's fencing SQL with a holder that pauses between any two statements. */
class FencingSqlTest {
    private static final long STALE = 1;
    private static final long VALID = 2;

    @AutoClose private final FencedStock stock = FencedStock.inMemory();

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void noInterleavingLosesASale(boolean readWriteLock) {
        List<String> block = readWriteLock ? FencedStock.WRITER : FencedStock.SALE;
        int steps = 2 * block.size();
        int sold = 0;
        for (int order = 0; order < 1 << steps; order++) {
            FencedStock.Access stale = stock.access(block, "apple", STALE + 2L * order);
            FencedStock.Access valid = stock.access(block, "apple", VALID + 2L * order);
            for (int step = 0; step < steps; step++) {
                FencedStock.Access next = (order >> step & 1) == 0 ? stale : valid;
                next.step();
            }
            sold += stale.finish() ? 2 : 1;

            assertThat(valid.finish()).as("the successor's sale in order %d", order).isTrue();
            assertThat(stock.applesSold()).as("sales after order %d", order).isEqualTo(sold);
        }
    }

    @Test
    void holderCanWriteTwiceAndReadAfterADowngrade() {
        for (List<String> block : List.of(FencedStock.SALE, FencedStock.WRITER)) {
            assertThat(stock.sell(block, VALID, "apple", "apple")).isTrue();
            assertThat(stock.sell(block, VALID, "apple")).isTrue();
        }

        assertThat(stock.applesSold()).isEqualTo(6);
        assertThat(read("apple", VALID).finish()).isTrue();
    }

    @Test
    void successorCannotReadBeforeAStaleHolderCommits(@TempDir Path directory) throws SQLException {
        String url =
                "jdbc:sqlite:" + directory.resolve("stock") + "?busy_timeout=0&synchronous=OFF";
        try (FencedStock first = FencedStock.create(url);
                FencedStock second = new FencedStock(url)) {
            first.update("BEGIN");
            assertThat(first.access(FencedStock.SALE, "apple", STALE).finish()).isTrue();
            FencedStock.Access successor = second.access(FencedStock.SALE, "apple", VALID);

            assertThatThrownBy(successor::step).rootCause().hasMessageContaining("SQLITE_BUSY");
            first.update("COMMIT");

            assertThat(successor.finish()).isTrue();
            assertThat(second.applesSold()).isEqualTo(2);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3})
    void validReaderSeesAllOrNoneOfAStaleWritersChange(int stepsBeforeWrite) {
        FencedStock.Access apples = read("apple", VALID);
        FencedStock.Access pears = read("pear", VALID);

        advance(apples, pears, stepsBeforeWrite);
        stock.sell(FencedStock.WRITER, STALE, "pear", "apple");

        assertThat(apples.finish() && pears.finish()).isTrue();
        assertThat(apples.quantityRead()).isEqualTo(pears.quantityRead());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3})
    void staleReaderIsRefusedAfterALaterWrite(int stepsBeforeWrite) {
        FencedStock.Access apples = read("apple", STALE);
        FencedStock.Access pears = read("pear", STALE);

        advance(apples, pears, stepsBeforeWrite);

        assertThat(stock.sell(FencedStock.WRITER, VALID, "pear", "apple")).isTrue();
        assertThat(apples.finish() && pears.finish()).isFalse();
    }

    @Test
    void earlierReaderIsAcceptedAndDoesNotLowerTheToken() {
        assertThat(read("apple", 3).finish()).isTrue();
        assertThat(read("apple", 1).finish()).isTrue();

        assertThat(stock.sell(FencedStock.WRITER, 2, "apple")).isFalse();
    }

    private FencedStock.Access read(String item, long token) {
        return stock.access(FencedStock.READER, item, token);
    }

    private static void advance(FencedStock.Access first, FencedStock.Access second, int steps) {
        for (int step = 0; step < steps; step++) {
            FencedStock.Access next = step < FencedStock.READER.size() ? first : second;
            next.step();
        }
    }
}
