package dev.lockstep.raft.testkit.mutants;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;

/**
 * Compiles mutants against the existing classes. Lints are off, since a mutant may leave a variable
 * unused.
 */
final class MutantCompiler implements AutoCloseable {
    private static final String NO_JDK =
            "no Java compiler is available; run this command with a JDK";
    private static final Pattern NAMED_CLASS = Pattern.compile("(?!.*\\$\\d).*\\.class");
    private static final java.util.spi.ToolProvider JAVAP =
            java.util.spi.ToolProvider.findFirst("javap")
                    .orElseThrow(() -> new IllegalStateException(NO_JDK));

    private final Path root;
    private final List<String> options;
    private final JavaCompiler javac;
    private final StandardJavaFileManager files;

    /**
     * @param root the repository root
     * @param classPath the compile class path
     */
    MutantCompiler(Path root, String classPath) {
        this.root = root;
        this.options =
                List.of("-classpath", classPath, "-proc:none", "-nowarn", "-implicit:none", "-g");
        this.javac = ToolProvider.getSystemJavaCompiler();
        if (javac == null) {
            throw new IllegalStateException(NO_JDK);
        }
        this.files = javac.getStandardFileManager(null, Locale.ROOT, StandardCharsets.UTF_8);
    }

    /** Compiles the sources that it changes, and their modules if other classes are affected. */
    void compile(Mutant mutant, Path into) throws IOException {
        compileChanged(mutant, into);
        if (changesDeclarations(mutant, into)) {
            compileModules(mutant, into);
        }
    }

    /** Returns whether a signature or a constant that other files can use differs. */
    private boolean changesDeclarations(Mutant mutant, Path classes) throws IOException {
        List<Path> named;
        try (Stream<Path> tree = Files.walk(classes)) {
            named =
                    tree.filter(
                                    file ->
                                            NAMED_CLASS
                                                    .matcher(file.getFileName().toString())
                                                    .matches())
                            .toList();
        }
        List<Path> outputs =
                mutant.edits().stream()
                        .map(edit -> root.resolve(moduleOf(edit.file())).resolve("target/classes"))
                        .toList();
        for (Path changed : named) {
            Optional<String> original =
                    outputs.stream()
                            .map(output -> output.resolve(classes.relativize(changed)))
                            .filter(Files::exists)
                            .findFirst()
                            .map(MutantCompiler::declarations);
            if (!original.equals(Optional.of(declarations(changed)))) {
                return true;
            }
        }
        return false;
    }

    private static String declarations(Path classFile) {
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text);
        if (JAVAP.run(out, out, "-package", "-constants", classFile.toString()) != 0) {
            throw new IllegalStateException("cannot read " + classFile + ": " + text);
        }
        return text.toString();
    }

    /** Compiles only the sources that it changes. */
    void compileChanged(Mutant mutant, Path into) throws IOException {
        List<JavaFileObject> units = new ArrayList<>();
        mutant.applyTo(root).forEach((name, source) -> units.add(unit(name, source)));
        compile(mutant, units, into);
    }

    /**
     * Compiles all of each changed module, because other classes may inline a changed constant or
     * call a changed method.
     */
    private void compileModules(Mutant mutant, Path into) throws IOException {
        Map<String, String> changed = mutant.applyTo(root);
        List<JavaFileObject> units = new ArrayList<>();
        changed.forEach((name, source) -> units.add(unit(name, source)));
        for (String module :
                changed.keySet().stream().map(MutantCompiler::moduleOf).distinct().toList()) {
            for (Path source : sources(root.resolve(module))) {
                String name = root.relativize(source).toString();
                if (!changed.containsKey(name) && !name.endsWith("module-info.java")) {
                    units.add(unit(name, Files.readString(source)));
                }
            }
        }
        compile(mutant, units, into);
    }

    static String moduleOf(String file) {
        return file.substring(0, file.indexOf("/src/"));
    }

    private static List<Path> sources(Path module) throws IOException {
        List<Path> all = new ArrayList<>();
        for (String folder : List.of("src/main/java", "target/generated-sources")) {
            if (Files.isDirectory(module.resolve(folder))) {
                try (Stream<Path> tree = Files.walk(module.resolve(folder))) {
                    tree.filter(file -> file.toString().endsWith(".java"))
                            .sorted()
                            .forEach(all::add);
                }
            }
        }
        return all;
    }

    private void compile(Mutant mutant, List<JavaFileObject> units, Path into) throws IOException {
        Files.createDirectories(into);
        List<String> arguments = new ArrayList<>(options);
        arguments.addAll(List.of("-d", into.toString()));
        StringWriter said = new StringWriter();
        if (!javac.getTask(said, files, null, arguments, null, units).call()) {
            throw new IllegalArgumentException(mutant + " doesn't compile:\n" + said);
        }
    }

    private static JavaFileObject unit(String name, String source) {
        return new Source(name, source);
    }

    private static final class Source extends SimpleJavaFileObject {
        private final String text;

        Source(String name, String text) {
            super(URI.create("string:///" + name), Kind.SOURCE);
            this.text = text;
        }

        @Override
        public CharSequence getCharContent(boolean ignoreEncodingErrors) {
            return text;
        }
    }

    @Override
    public void close() throws IOException {
        files.close();
    }
}
