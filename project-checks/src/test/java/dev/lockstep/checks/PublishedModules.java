package dev.lockstep.checks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.condition.OS;

/** The modules that publish a jar, as {@code scripts/modules} lists them. */
public final class PublishedModules {
    private static final Path ROOT = Path.of("..");

    private PublishedModules() {}

    public static List<Path> folders() throws IOException {
        assumeFalse(OS.WINDOWS.isCurrentOs(), "the list comes from a Bash script");
        Process script =
                new ProcessBuilder(ROOT.resolve("scripts/modules").toString())
                        .redirectErrorStream(true)
                        .start();
        try (BufferedReader output = script.inputReader()) {
            List<Path> folders = output.lines().map(ROOT::resolve).toList();
            assertThat(folders).isNotEmpty().allSatisfy(each -> assertThat(each).isDirectory());
            return folders;
        }
    }
}
