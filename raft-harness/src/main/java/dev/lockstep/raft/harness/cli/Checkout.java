package dev.lockstep.raft.harness.cli;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Finds the key-value server's current and released builds in a clone of the repository. */
record Checkout(Path root) {
    private static final Pattern RELEASED = Pattern.compile("<lockstep.released>(\\w+)<");

    Path serverModule() {
        return root.resolve("examples/kv");
    }

    List<Path> currentJars() throws IOException {
        List<Path> jars = new ArrayList<>(jarsIn(serverModule().resolve("target")));
        jars.addAll(jarsIn(serverModule().resolve("target/lib")));
        return jars;
    }

    /** Builds the released commit, unless an earlier run or the compatibility tests have. */
    List<Path> releasedJars(Consumer<String> progress) throws IOException, InterruptedException {
        Path module = root.resolve("compatibility/upgrade");
        Matcher released = RELEASED.matcher(Files.readString(module.resolve("pom.xml")));
        if (!released.find()) {
            throw new IOException("the pom.xml in " + module + " names no released commit");
        }
        String commit = released.group(1);
        Path build = module.resolve("target").resolve(commit);
        if (!Files.isDirectory(build.resolve("lib"))) {
            progress.accept("Building the released commit " + commit + " for the rolling upgrade");
            Process process =
                    new ProcessBuilder(
                                    module.resolve("build-release").toString(),
                                    commit,
                                    build.toString(),
                                    "mvn")
                            .inheritIO()
                            .start();
            if (process.waitFor() != 0) {
                throw new IOException(
                        "the released commit did not build; see above, or pass --previous-lib");
            }
        }
        return jarsIn(build.resolve("lib"));
    }

    static List<Path> jarsIn(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            List<Path> jars = files.filter(Checkout::isLibrary).sorted().toList();
            if (jars.isEmpty()) {
                throw new IOException(directory + " contains no jars");
            }
            return jars;
        }
    }

    private static boolean isLibrary(Path file) {
        return file.toString().matches(".*(?<!-sources|-javadoc|-tests)\\.jar");
    }
}
