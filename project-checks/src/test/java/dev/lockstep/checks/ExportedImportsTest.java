package dev.lockstep.checks;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks the published modules that have no descriptor. The compiler lets them use any package, but
 * the Javadoc of a release and an application's module path do not. The test reads the sources,
 * because an inlined constant leaves no dependency in a class file.
 */
class ExportedImportsTest {
    private static final Pattern USED =
            Pattern.compile("(dev\\.lockstep(?:\\.[a-z0-9]+)+)\\.[A-Z]");
    private static final Pattern EXPORT = Pattern.compile("exports ([\\w.]+)(?: to([^;]+))?;");
    private static final Pattern NAME = Pattern.compile("<Automatic-Module-Name>([\\w.]+)<");

    static Stream<Path> modulesWithoutDescriptor() throws IOException {
        return PublishedModules.folders().stream()
                .filter(module -> Files.notExists(descriptor(module)));
    }

    @ParameterizedTest
    @MethodSource("modulesWithoutDescriptor")
    void moduleUsesOnlyExportedPackages(Path module) throws IOException {
        Map<String, Boolean> visible = packagesOfNamedModules(nameOf(module));
        List<String> hidden = new ArrayList<>();
        for (Path file : sources(module)) {
            USED.matcher(Files.readString(file))
                    .results()
                    .map(used -> used.group(1))
                    .filter(used -> !visible.getOrDefault(used, true))
                    .forEach(used -> hidden.add(file.getFileName() + " uses " + used));
        }

        assertThat(visible).containsValues(true, false);
        assertThat(hidden).as("packages that are not exported to %s", module).isEmpty();
    }

    /** Returns null for a program, which runs only on the class path. */
    private static String nameOf(Path module) throws IOException {
        var name = NAME.matcher(Files.readString(module.resolve("pom.xml")));
        return name.find() ? name.group(1) : null;
    }

    /** Returns whether the reader may use each package. Without a name, any export counts. */
    private static Map<String, Boolean> packagesOfNamedModules(String reader) throws IOException {
        Map<String, Boolean> visible = new HashMap<>();
        for (Path module : PublishedModules.folders()) {
            if (Files.exists(descriptor(module))) {
                for (Path file : sources(module)) {
                    Path folder = descriptor(module).getParent().relativize(file.getParent());
                    visible.put(folder.toString().replaceAll("[/\\\\]", "."), false);
                }
                EXPORT.matcher(Files.readString(descriptor(module)))
                        .results()
                        .forEach(export -> visible.put(export.group(1), reaches(export, reader)));
            }
        }
        return visible;
    }

    private static boolean reaches(MatchResult export, String reader) {
        String targets = export.group(2);
        return targets == null
                || reader == null
                || List.of(targets.split("[,\\s]+", -1)).contains(reader);
    }

    private static Path descriptor(Path module) {
        return module.resolve("src/main/java/module-info.java");
    }

    private static List<Path> sources(Path module) throws IOException {
        try (Stream<Path> files = Files.walk(module.resolve("src/main/java"))) {
            return files.filter(file -> file.toString().endsWith(".java")).toList();
        }
    }
}
