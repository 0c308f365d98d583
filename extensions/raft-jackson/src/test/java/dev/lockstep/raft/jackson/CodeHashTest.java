package dev.lockstep.raft.jackson;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CodeHashTest {
    @TempDir Path root;

    record Unit(String name) {}

    private static long hashOf(Function<String, Unit> parser) {
        return JsonCodecs.of(Order.class, ValueType.of(Unit.class, Unit::name, parser))
                .commandSchema()
                .codeHash();
    }

    record Order(Unit unit) {}

    private static Function<String, Unit> oneOf(Set<String> names) {
        return text -> names.contains(text) ? new Unit(text) : null;
    }

    @Test
    void coversTheValuesOfACapturedMap() {
        Function<Map<String, Integer>, Long> hash =
                limits ->
                        hashOf(
                                text ->
                                        text.length() < limits.get("length")
                                                ? new Unit(text)
                                                : null);
        assertThat(hash.apply(Map.of("length", 3)))
                .isEqualTo(hash.apply(Map.of("length", 3)))
                .isNotEqualTo(hash.apply(Map.of("length", 4)));
    }

    @Test
    void coversParsersAndTheirCapturedValues() {
        assertThat(hashOf(oneOf(Set.of("g", "kg"))))
                .isEqualTo(hashOf(oneOf(new TreeSet<>(Set.of("kg", "g")))))
                .isNotEqualTo(hashOf(oneOf(Set.of("g", "lb"))));
        assertThat(hashOf(Unit::new)).isNotEqualTo(hashOf(text -> new Unit(text.trim())));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void coversCodeThatAConstructorCallsButNotItsLocation(boolean inLibrary) throws Exception {
        assertThat(hashOfBuild("a", 10, inLibrary))
                .isEqualTo(hashOfBuild("b", 10, inLibrary))
                .isNotEqualTo(hashOfBuild("c", 20, inLibrary));
    }

    private long hashOfBuild(String name, int limit, boolean inLibrary) throws Exception {
        Path classes = Files.createDirectory(root.resolve(name));
        Path source =
                Files.writeString(
                        classes.resolve("Add.java"),
                        "package shop; record Add(int n) { Add { Rules.check(n); } }"
                                + " class Rules { static void check(int n) { assert n < "
                                + limit
                                + "; } }");
        assertThat(
                        ToolProvider.getSystemJavaCompiler()
                                .run(
                                        null,
                                        null,
                                        null,
                                        "-proc:none",
                                        "-d",
                                        classes.toString(),
                                        source.toString()))
                .isZero();
        Path jar = root.resolve(name + ".jar");
        if (inLibrary) {
            try (FileSystem zip = FileSystems.newFileSystem(jar, Map.of("create", "true"))) {
                Files.move(
                        classes.resolve("shop/Rules.class"),
                        Files.createDirectory(zip.getPath("shop")).resolve("Rules.class"));
            }
        }
        try (var loader =
                new URLClassLoader(new URL[] {classes.toUri().toURL(), jar.toUri().toURL()})) {
            return JsonCodecs.of(loader.loadClass("shop.Add")).commandSchema().codeHash();
        }
    }
}
