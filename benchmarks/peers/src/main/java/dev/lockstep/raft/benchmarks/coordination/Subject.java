package dev.lockstep.raft.benchmarks.coordination;

import dev.lockstep.raft.benchmarks.process.ChildJvm;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/** A system in a run: a product, or Lockstep at an earlier commit. */
record Subject(String name, Product product) {
    static final List<Subject> PRODUCTS =
            Arrays.stream(Product.values()).map(each -> new Subject("" + each, each)).toList();

    static Subject parse(String text) {
        String name = text.toLowerCase(Locale.ROOT);
        if (name.matches("[0-9a-f]{7,40}")) {
            return new Subject(name, Product.LOCKSTEP);
        }
        return PRODUCTS.stream()
                .filter(each -> each.name.equals(name))
                .findAny()
                .orElseThrow(
                        () -> new IllegalArgumentException("expected a commit or " + PRODUCTS));
    }

    boolean isWorkingTree() {
        return product == Product.LOCKSTEP && PRODUCTS.contains(this);
    }

    /** Returns this JVM's class path, or the one that {@code benchmarks/run} wrote for a commit. */
    String classPath() throws IOException {
        if (PRODUCTS.contains(this)) {
            return ChildJvm.ownClassPath();
        }
        Path target = Path.of(System.getProperty("peers.target", "")).toAbsolutePath();
        Path libraries = target.resolve("class-paths").resolve(name);
        if (!Files.exists(libraries)) {
            throw new IOException("it has no class path; name a commit of this repository");
        }
        return target.resolve("classes") + File.pathSeparator + Files.readString(libraries).strip();
    }

    @Override
    public String toString() {
        return name;
    }
}
