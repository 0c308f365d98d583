package dev.lockstep.raft.runtime.loop;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.lang.reflect.Proxy;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.Logger;

@Isolated
final class ThrowablesTest {
    @Test
    void loggerThatCannotBeLinkedIsReportedOnStandardError() {
        Logger broken =
                (Logger)
                        Proxy.newProxyInstance(
                                Logger.class.getClassLoader(),
                                new Class<?>[] {Logger.class},
                                (proxy, method, arguments) -> {
                                    throw new NoSuchMethodError(method.getName());
                                });
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream original = System.err;
        System.setErr(new PrintStream(output, true, UTF_8));
        try {
            Throwables.log(broken, "Task {} failed", "flush", new IllegalStateException());
        } finally {
            System.setErr(original);
        }
        assertThat(output.toString(UTF_8))
                .contains("Task {} failed", "NoSuchMethodError: error", "slf4j-api");
    }
}
