package dev.lockstep.raft.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.NoRouteToHostException;
import org.junit.jupiter.api.Test;

class LogTextTest {
    @Test
    void escapesLineBreaksTerminalCodesAndDirectionMarks() {
        String escaped = LogText.escape("a\r\n\u001b[2J\u009b\u2028\u202e\u00e9");
        assertThat(escaped).isEqualTo("a\\u000d\\u000a\\u001b[2J\\u009b\\u2028\\u202e\u00e9");
        assertThat(LogText.escape(escaped)).isEqualTo(escaped);
    }

    @Test
    void safeExceptionIsNotCopied() {
        Exception safe = new Exception("a", new Exception("b"));
        assertThat(LogText.escapeMessages(safe)).isSameAs(safe);
    }

    @Test
    void escapesCausesAndSuppressedExceptionsEvenInACycle() {
        Exception cause = new Exception("x\nFORGED");
        Exception outer = new Exception("safe", cause);
        cause.initCause(outer);
        outer.addSuppressed(new Exception("y\nFORGED"));
        Throwable copy = LogText.escapeMessages(outer);
        StringWriter trace = new StringWriter();
        copy.printStackTrace(new PrintWriter(trace));
        assertThat(trace.toString()).contains("x\\u000aFORGED").doesNotContain("\nFORGED");
        assertThat(copy.getStackTrace()).isEqualTo(outer.getStackTrace());
    }

    @Test
    void invalidNamesAndFaultsStayOnOneLine() {
        assertThatThrownBy(() -> GroupId.of("x\nFORGED")).hasMessageNotContaining("\n");
        assertThatThrownBy(() -> NodeId.of("x\n".repeat(40))).hasMessageNotContaining("\n");
        assertThat(new Fault(Fault.Code.BUG, "x\nFORGED").toString()).doesNotContain("\n");
    }

    @Test
    void reasonReplacesAMissingMessage() {
        Exception bare = new NoRouteToHostException();
        assertThat(LogText.reason(new Exception("refused", bare))).isEqualTo("refused");
        assertThat(LogText.reason(bare)).isEqualTo("java.net.NoRouteToHostException");
        assertThat(LogText.reason(new Exception("null: a:1", bare)))
                .isEqualTo("java.net.NoRouteToHostException: a:1");
        assertThat(LogText.reason(new Exception(null, new Exception("reset"))))
                .isEqualTo("java.lang.Exception: reset");
    }
}
