package dev.lockstep.compatibility;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.spi.ToolProvider;

/** Runs the compiler in this JVM. */
final class Javac {
    private Javac() {}

    /** Compiles files, and what they need from a source path. Returns "" if that succeeds. */
    static String errors(List<Path> files, Path sourcePath, List<Path> classPath, Path output) {
        List<String> words = new ArrayList<>(List.of("-proc:none", "-parameters", "-g", "-nowarn"));
        words.addAll(List.of("-encoding", "UTF-8", "-d", output.toString()));
        words.addAll(List.of("-sourcepath", sourcePath.toString(), "-cp", Version.join(classPath)));
        files.forEach(file -> words.add(file.toString()));
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text, true);
        int exit =
                ToolProvider.findFirst("javac")
                        .orElseThrow()
                        .run(out, out, words.toArray(String[]::new));
        return exit == 0 ? "" : "javac failed:\n" + text;
    }
}
