package dev.lockstep.raft.testkit.mutants;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The test that a mutant expects to fail.
 *
 * @param module the test's module, relative to the repository root
 * @param name the simple name of a class, optionally followed by {@code #method}
 */
record NamedTest(String module, String name) {
    /** The files of each test folder, which hundreds of mutants share. */
    private static final Map<Path, List<Path>> SOURCES = new ConcurrentHashMap<>();

    /** Returns the name with its package, after checking that the test exists. */
    String qualifiedName(Path root) throws IOException {
        String[] parts = name.split("#", 2);
        Path folder = root.resolve(module).resolve("src/test/java");
        if (!SOURCES.containsKey(folder)) {
            try (Stream<Path> files = Files.walk(folder)) {
                SOURCES.put(folder, files.toList());
            }
        }
        Path fileName = Path.of(parts[0] + ".java");
        List<Path> sources =
                SOURCES.get(folder).stream().filter(file -> file.endsWith(fileName)).toList();
        if (sources.size() != 1) {
            throw new IllegalArgumentException(
                    module + " has " + sources.size() + " test classes named " + parts[0]);
        }
        if (parts.length == 2
                && !Pattern.compile("void\\s+" + Pattern.quote(parts[1]) + "\\(")
                        .matcher(Files.readString(sources.get(0)))
                        .find()) {
            throw new IllegalArgumentException(module + " has no test " + name);
        }
        String directory = folder.relativize(sources.get(0).getParent()).toString();
        return directory.replace(File.separatorChar, '.') + "." + name;
    }
}
