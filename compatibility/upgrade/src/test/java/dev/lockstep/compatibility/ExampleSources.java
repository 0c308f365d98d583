package dev.lockstep.compatibility;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Compares the sources of an example of the release with those of the same example today. */
final class ExampleSources {
    private ExampleSources() {}

    /**
     * Returns the Java files, relative to {@code released}, that can behave differently from those
     * in {@code current}. Such a file is changed or gone, reads a page of the manual, or names the
     * class of another such file. A changed resource affects all files.
     */
    static Set<Path> affected(Path released, Path current) throws IOException {
        Map<Path, Set<String>> words = new HashMap<>();
        Deque<Path> pending = new ArrayDeque<>();
        boolean hasChangedResource = false;
        try (Stream<Path> files = Files.walk(released.resolve("src"))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                Path name = released.relativize(file);
                Path today = current.resolve(name);
                boolean differs = Files.notExists(today) || Files.mismatch(file, today) >= 0;
                if (name.toString().endsWith(".java")) {
                    String text = Files.readString(file, ISO_8859_1);
                    words.put(name, Set.copyOf(Text.matches(text, "(\\w+)")));
                    if (differs || text.contains(".md\"")) {
                        pending.add(name);
                    }
                } else {
                    hasChangedResource |= differs;
                }
            }
        }
        Set<Path> affected = new TreeSet<>(hasChangedResource ? words.keySet() : pending);
        while (!pending.isEmpty()) {
            String type = pending.remove().getFileName().toString().replace(".java", "");
            words.forEach(
                    (file, used) -> {
                        if (used.contains(type) && affected.add(file)) {
                            pending.add(file);
                        }
                    });
        }
        return affected;
    }
}
