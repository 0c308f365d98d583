package dev.lockstep.examples.kv.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Payload;
import org.junit.jupiter.api.Test;

class InlineCommandParserTest {
    @Test
    void splitsAsRedisDoes() {
        assertSplit("  SET  a\t1 ", "SET", "a", "1");
        assertSplit("", new String[0]);
        assertSplit("SET \"a b\" 'c d'", "SET", "a b", "c d");
        assertSplit("\"\"", "");
        assertSplit("\"\\x41\\n\\\"\\q\"", "A\n\"q");
        assertSplit("'it\\'s' '\\n'", "it's", "\\n");
        assertSplit("\"\\xZ1\"", "xZ1");
    }

    @Test
    void refusesQuotesThatAreNotClosed() {
        assertThat(InlineCommandParser.split("\"a")).isNull();
        assertThat(InlineCommandParser.split("'a")).isNull();
        assertThat(InlineCommandParser.split("\"a\"b")).isNull();
        assertThat(InlineCommandParser.split("\"a\\")).isNull();
    }

    private static void assertSplit(String line, String... words) {
        assertThat(InlineCommandParser.split(line))
                .extracting(Payload::asString)
                .containsExactly(words);
    }
}
