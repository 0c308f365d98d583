package dev.lockstep.raft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Before Java 24 a virtual thread that waits while it holds a monitor pins its carrier, and a few
 * pinned carriers stall all virtual threads. Code must therefore not block while it holds a
 * monitor.
 */
class MonitorsTest {
    private static final Pattern HELD = Pattern.compile("\\bsynchronized\\b[^;{]*\\{");
    private static final Pattern WAITS =
            Pattern.compile(
                    "\\.(join|await\\w*|sleep|park\\w*|acquire|take|lock\\w*|force|sync)\\(|\\bwait\\(");

    private static String blockAt(String source, int begin) {
        int depth = 1;
        int end = begin;
        while (depth > 0) {
            char next = source.charAt(end++);
            depth += next == '{' ? 1 : next == '}' ? -1 : 0;
        }
        return source.substring(begin, end);
    }

    private static List<String> waitsIn(String name, String source) {
        List<String> found = new ArrayList<>();
        Matcher held = HELD.matcher(source);
        while (held.find()) {
            Matcher waits = WAITS.matcher(blockAt(source, held.end()));
            while (waits.find()) {
                found.add(name + ": " + waits.group() + " in " + held.group().strip());
            }
        }
        return found;
    }

    @Test
    void noCodeBlocksWhileHoldingAMonitor() throws IOException {
        List<String> found = new ArrayList<>();
        int files = 0;
        for (String module :
                List.of(
                        "raft-core",
                        "raft-storage",
                        "raft-transport-netty",
                        "extensions/raft-metrics-micrometer")) {
            try (Stream<Path> all = Files.walk(Path.of("..", module, "src/main/java"))) {
                for (Path file : all.filter(f -> f.toString().endsWith(".java")).toList()) {
                    found.addAll(waitsIn(file.getFileName().toString(), Files.readString(file)));
                    files++;
                }
            }
        }
        assertThat(found).isEmpty();
        assertThat(files).isGreaterThan(200);
    }

    @Test
    void scanDetectsBlockingInsideAMonitor() {
        assertThat(waitsIn("A", "synchronized (lock) { if (a) { b(); } done.join(); }")).hasSize(1);
        assertThat(waitsIn("A", "synchronized void a() { wait(); }")).hasSize(1);
        assertThat(waitsIn("A", "synchronized void a() { b(); } void c() { wait(); }")).isEmpty();
    }
}
