package dev.lockstep.checks;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that the pages, classes, tests and scenarios that the manual refers to exist. */
class ManualTest {
    private static final Path ROOT = Path.of("..");
    private static final List<Path> FILES = sourceFiles(ROOT);

    private static final String CODE = "(?s)(```.*?```|`[^`]*`)";

    /** Of the versions in the manual, only Lockstep's begin with 0. Addresses have four parts. */
    private static final String OWN_VERSION =
            "(?<![\\d.])(0\\.\\d+\\.\\d+(?:-SNAPSHOT)?)(?!\\.?\\d)";

    static Stream<Path> pages() {
        return FILES.stream().filter(file -> file.toString().endsWith(".md"));
    }

    @ParameterizedTest
    @MethodSource("pages")
    void linksResolve(Path page) {
        assertThat(find("]\\((?!https?:)([^)]+)\\)", prose(page)))
                .filteredOn(link -> !resolves(page, link))
                .as("broken links in %s", page)
                .isEmpty();
    }

    @ParameterizedTest
    @MethodSource("pages")
    void paragraphsAreWrapped(Path page) {
        assertThat(find("(?m)^(?!\\|| {4})(.{121,})$", prose(page))).as("%s", page).isEmpty();
    }

    @ParameterizedTest
    @MethodSource("pages")
    void namedTestsExist(Path page) {
        assertThat(find("`([A-Z]\\w*[a-z](?:Test|IT)(?:\\.\\w+)?)`", prose(page)))
                .filteredOn(name -> !isDeclared(name))
                .as("unknown tests in %s", page)
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"thesis-map.md", "guarantee-tests.md"})
    void mappedClassesAndScenariosExist(String name) {
        String page = prose(ROOT.resolve("docs/internals").resolve(name));
        assertThat(find("`([A-Z][a-z]\\w*(?:\\.[a-z]\\w*)?)`", page))
                .isNotEmpty()
                .filteredOn(type -> !isDeclared(type))
                .isEmpty();
        assertThat(find("`((?!raft-|lockstep-)[a-z0-9]+(?:-[a-z0-9]+)+)`", page))
                .isNotEmpty()
                .filteredOn(scenario -> named("scenarios/" + scenario + ".txt").findAny().isEmpty())
                .isEmpty();
    }

    /** Pages name other versions only in prose, which is not checked. */
    @Test
    void documentedVersionsAreThatOfTheBuild() {
        String version = find("(?m)^    <version>(.*)<", read(ROOT.resolve("pom.xml"))).get(0);
        List<String> mentions =
                FILES.stream()
                        .filter(file -> file.toString().matches(".*(\\.md|Chart\\.yaml)"))
                        .flatMap(file -> versionsIn(file).map(each -> file + ": " + each))
                        .toList();

        assertThat(mentions)
                .anyMatch(each -> each.contains("deploy"))
                .anyMatch(each -> each.contains("getting-started"))
                .filteredOn(each -> !each.endsWith(": " + version))
                .as("versions other than %s", version)
                .isEmpty();
    }

    private static Stream<String> versionsIn(Path file) {
        String text = read(file);
        String code = file.toString().endsWith(".md") ? String.join("\n", find(CODE, text)) : text;
        return find(OWN_VERSION, code).stream();
    }

    @Test
    void javadocStartsWithTheManualsTenTypes() throws IOException {
        String manual = Files.readString(Path.of("../docs/README.md"));
        String table =
                manual.substring(manual.indexOf("## Ten types"), manual.indexOf("## Ten keys"));
        String javadoc = Files.readString(Path.of("../scripts/javadoc-overview.html"));

        assertThat(
                        Pattern.compile("<td>\\{@link [a-z.]+(\\w+)")
                                .matcher(javadoc)
                                .results()
                                .map(each -> each.group(1)))
                .hasSize(10)
                .allMatch(type -> table.contains("\n| `" + type + "` |"));
    }

    @Test
    void missingTargetsAreDetected() {
        Path readme = ROOT.resolve("README.md");
        assertThat(resolves(readme, "#lockstep")).isTrue();
        assertThat(resolves(readme, "#no-such-heading")).isFalse();
        assertThat(resolves(readme, "no-such-page.md")).isFalse();
        assertThat(isDeclared("RaftHost.builder")).isTrue();
        assertThat(isDeclared("RaftHost.noSuchMethod")).isFalse();
        assertThat(isDeclared("NoSuchTest")).isFalse();
    }

    private static boolean resolves(Path page, String link) {
        String[] parts = link.split("#", 2);
        Path target = parts[0].isEmpty() ? page : page.resolveSibling(parts[0]);
        return Files.exists(target) && (parts.length == 1 || anchors(target).contains(parts[1]));
    }

    private static List<String> anchors(Path page) {
        return find("(?m)^#+ (.*)$", prose(page).toLowerCase(Locale.ROOT)).stream()
                .map(heading -> heading.replaceAll("[^\\w -]", "").replace(' ', '-'))
                .toList();
    }

    /** Returns whether {@code Type} or {@code Type.method} is in the sources. */
    private static boolean isDeclared(String name) {
        String[] parts = name.split("\\.", 2);
        return named(parts[0] + ".java")
                .anyMatch(file -> parts.length == 1 || read(file).contains(" " + parts[1] + "("));
    }

    private static Stream<Path> named(String name) {
        return FILES.stream().filter(file -> file.endsWith(name));
    }

    private static List<String> find(String regex, String text) {
        return Pattern.compile(regex).matcher(text).results().map(each -> each.group(1)).toList();
    }

    private static String prose(Path page) {
        return read(page).replaceAll("(?s)```.*?```", "");
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Does not enter build directories, which other modules may be writing. */
    private static List<Path> sourceFiles(Path directory) {
        List<Path> files = new ArrayList<>();
        for (String name : directory.toFile().list()) {
            Path entry = directory.resolve(name);
            if (!name.equals("target") && !name.startsWith(".")) {
                files.addAll(Files.isDirectory(entry) ? sourceFiles(entry) : List.of(entry));
            }
        }
        return files;
    }
}
