package dev.lockstep.raft.testkit.report;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import org.junit.jupiter.api.Test;

class ShiVizTraceTest {
    private final ShiVizTrace trace = new ShiVizTrace();

    @Test
    void clocksFollowReorderedMessagesWithEqualContents() {
        Object first = new ArrayList<>();
        Object second = new ArrayList<>();
        trace.receive("b", new Object(), "sent before the trace");
        trace.send("a", "b", first, "first");
        trace.send("a", "b", second, "second");
        trace.receive("b", second, "second");
        trace.receive("b", first, "first");
        trace.send("b", "c", first, "forwarded");
        trace.receive("c", first, "<i>two\nlines\r");

        assertThat(trace)
                .hasToString(
                        """
                (?<host>\\S*) (?<clock>{.*})\\n(?<event>.*)

                b {"b":1}
                sent before the trace
                a {"a":1}
                first
                a {"a":2}
                second
                b {"a":2,"b":2}
                second
                b {"a":2,"b":3}
                first
                b {"a":2,"b":4}
                forwarded
                c {"a":2,"b":4,"c":1}
                ‹i>two lines\\u000d
                """);
    }

    @Test
    void rejectsHostNamesThatShiVizCannotParse() {
        assertThatThrownBy(() -> trace.local("node 1", "boots"))
                .hasMessageContaining("invalid host name");
    }
}
