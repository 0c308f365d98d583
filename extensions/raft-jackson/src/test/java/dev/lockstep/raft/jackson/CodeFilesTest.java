package dev.lockstep.raft.jackson;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.lang.module.ModuleFinder;
import java.net.URL;
import java.net.URLClassLoader;
import java.net.URLConnection;
import java.net.URLStreamHandler;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.jar.Attributes;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** In each layout, the same rules hash alike in two directories, and other rules do not. */
class CodeFilesTest {
    private static final String ADD = "shop/Add.class";
    private static final String RULES = "rules/Rules.class";

    private static byte[] add;

    @TempDir Path root;

    private interface Installation {
        long hash(Path home, byte[] rules) throws Exception;
    }

    @BeforeAll
    static void compile(@TempDir Path directory) throws IOException {
        Path source = directory.resolve("Add.java");
        Files.writeString(source, "package shop; record Add(int n) {}");
        String[] arguments = {"-proc:none", "-d", directory.toString(), source.toString()};
        assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments)).isZero();
        add = Files.readAllBytes(directory.resolve(ADD));
    }

    private void assertCovered(Installation installation) throws Exception {
        assertThat(installation.hash(root.resolve("a"), new byte[] {1}))
                .isEqualTo(installation.hash(root.resolve("b +%c"), new byte[] {1}))
                .isNotEqualTo(installation.hash(root.resolve("c"), new byte[] {2}));
    }

    private static Path jar(Path file, String classPath, Map<String, byte[]> entries)
            throws IOException {
        Manifest manifest = new Manifest();
        manifest.getMainAttributes().put(Attributes.Name.MANIFEST_VERSION, "1.0");
        manifest.getMainAttributes().put(Attributes.Name.CLASS_PATH, classPath);
        Files.createDirectories(file.getParent());
        try (var out = new JarOutputStream(Files.newOutputStream(file), manifest)) {
            for (Map.Entry<String, byte[]> entry : entries.entrySet()) {
                out.putNextEntry(new JarEntry(entry.getKey()));
                out.write(entry.getValue());
            }
        }
        return file;
    }

    private static Path app(Path home, String classPath) throws IOException {
        return jar(home.resolve("app.jar"), classPath, Map.of(ADD, add));
    }

    private static Path directory(Path directory, String name, byte[] content) throws IOException {
        Files.createDirectories(directory.resolve(name).getParent());
        Files.write(directory.resolve(name), content);
        return directory;
    }

    private static URLClassLoader loader(ClassLoader parent, Path... paths) throws IOException {
        List<URL> urls = new ArrayList<>();
        for (Path path : paths) {
            urls.add(path.toUri().toURL());
        }
        return new URLClassLoader(urls.toArray(URL[]::new), parent);
    }

    private static long hash(ClassLoader loader) throws ClassNotFoundException {
        return CodeFiles.hash(Set.of(loader.loadClass("shop.Add")));
    }

    private static long hash(Path... paths) throws Exception {
        try (URLClassLoader loader = loader(null, paths)) {
            return hash(loader);
        }
    }

    @Test
    void followsManifestsThroughEncodedMissingAndCyclicEntries() throws Exception {
        assertCovered(
                (home, rules) -> {
                    jar(home.resolve("lib/b c+.jar"), "../app.jar", Map.of(RULES, rules));
                    jar(home.resolve("lib/a.jar"), "a.jar b%20c+.jar", Map.of());
                    return hash(app(home, "missing.jar  lib/a.jar"));
                });
    }

    @Test
    void followsAManifestToAnAbsoluteDirectory() throws Exception {
        assertCovered(
                (home, rules) ->
                        hash(app(home, directory(home.resolve("x"), RULES, rules).toUri() + "")));
    }

    @ParameterizedTest
    @ValueSource(strings = {"classes", "resources", "build/resources/main"})
    void coversTheResourcesOfABuild(String name) throws Exception {
        assertCovered(
                (home, rules) ->
                        hash(app(home, ""), directory(home.resolve(name), "rules.csv", rules)));
    }

    @Test
    void coversOtherPackagesButNoDataInADirectory() throws Exception {
        assertCovered(
                (home, rules) -> {
                    directory(home, "data/log", home.toString().getBytes(UTF_8));
                    return hash(directory(directory(home, ADD, add), RULES, rules));
                });
    }

    @Test
    void coversTheDirectoriesOfAParentLoader() throws Exception {
        assertCovered(
                (home, rules) -> {
                    try (var parent = loader(null, directory(home.resolve("x"), RULES, rules));
                            var child = loader(parent, app(home, ""))) {
                        return hash(child);
                    }
                });
    }

    /** Returns the hash under a loader that lists another URL, as that of a container does. */
    private static long hashListing(Path app, String spec) throws Exception {
        URLStreamHandler handler =
                new URLStreamHandler() {
                    @Override
                    protected URLConnection openConnection(URL url) throws IOException {
                        throw new IOException("must not be opened");
                    }
                };
        @SuppressWarnings("deprecation") // the text need not be a valid URI
        URL listed = new URL(null, spec, handler);
        try (var loader =
                new URLClassLoader(new URL[] {app.toUri().toURL()}, null) {
                    @Override
                    public URL[] getURLs() {
                        return new URL[] {listed};
                    }
                }) {
            return hash(loader);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "jar:nested:@/!BOOT-INF/lib/rules.jar!/",
                "jar:file:@!/BOOT-INF/lib/rules.jar!/",
                "jar:file:@!/",
                "war:file:@*/WEB-INF/lib/rules.jar",
                "jar:war:file:@*/WEB-INF/lib/rules.jar!/"
            })
    void coversTheArchiveOfANestedJar(String form) throws Exception {
        assertCovered(
                (home, rules) -> {
                    Path outer = jar(home.resolve("outer.war"), "", Map.of("rules.jar", rules));
                    String url = form.replace("@", outer.toUri().getRawPath());
                    return hashListing(app(home, ""), url);
                });
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "a layer never closes its jars")
    void coversTheModulesOfALayer() throws Exception {
        assertCovered(
                (home, rules) -> {
                    Path app = app(home, "");
                    Path library = jar(home.resolve("rules.jar"), "", Map.of(RULES, rules));
                    ModuleLayer boot = ModuleLayer.boot();
                    var modules =
                            boot.configuration()
                                    .resolve(
                                            ModuleFinder.of(app, library),
                                            ModuleFinder.of(),
                                            Set.of("app"));
                    return hash(boot.defineModulesWithOneLoader(modules, null).findLoader("app"));
                });
    }

    /** Prints the hash of the class path. */
    static final class Main {
        private Main() {}

        public static void main(String[] args) {
            System.out.print(CodeFiles.hash(Set.of(Main.class)));
        }
    }

    @Test
    void coversWildcardsAndTheirManifestsOnTheClassPath() throws Exception {
        List<String> own = new ArrayList<>();
        for (Class<?> type : List.of(Main.class, CodeFiles.class, org.slf4j.Logger.class)) {
            own.add(Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI()) + "");
        }
        assertCovered(
                (home, rules) -> {
                    jar(home.resolve("lib/rules.jar"), "", Map.of(RULES, rules));
                    app(home.resolve("bin"), "../lib/rules.jar");
                    Process process =
                            new ProcessBuilder(
                                            Path.of(System.getProperty("java.home"), "bin", "java")
                                                    .toString(),
                                            "-XX:TieredStopAtLevel=1",
                                            "-cp",
                                            String.join(File.pathSeparator, own)
                                                    + File.pathSeparator
                                                    + "bin/*",
                                            Main.class.getName())
                                    .directory(home.toFile())
                                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                                    .start();
                    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
                    assertThat(process.waitFor()).isZero();
                    return Long.parseLong(output);
                });
    }

    private static ClassLoader opaque() {
        return new ClassLoader(null) {
            @Override
            protected Class<?> findClass(String name) {
                return defineClass(name, add, 0, add.length);
            }
        };
    }

    @Test
    void codeThatCannotBeFoundDiffers() throws Exception {
        ClassLoader loader = opaque();
        assertThat(hash(loader)).isEqualTo(hash(loader)).isNotEqualTo(hash(opaque()));
        Path app = app(root, "");
        for (String url : List.of("vfs:/content/rules.jar", "jar:nested:/missing.jar/!a.jar!/")) {
            assertThat(hashListing(app, url)).isNotEqualTo(hashListing(app, url));
        }
    }

    @Test
    void nameOfTheBuildStandsForCodeThatCannotBeFound() throws Exception {
        try {
            System.setProperty(CodeFiles.BUILD_PROPERTY, "1");
            long first = hash(opaque());
            assertThat(hash(opaque())).isEqualTo(first);
            System.setProperty(CodeFiles.BUILD_PROPERTY, "2");
            assertThat(hash(opaque())).isNotEqualTo(first);
        } finally {
            System.clearProperty(CodeFiles.BUILD_PROPERTY);
        }
    }

    @Test
    void searchOfAHugeDirectoryEnds() throws IOException {
        directory(directory(root, ADD, add), RULES, add);
        assertThat(CodeLocation.read(root, 5).problem()).isNull();
        assertThat(CodeLocation.read(root, 4).problem()).contains("more than 4 files");
    }
}
