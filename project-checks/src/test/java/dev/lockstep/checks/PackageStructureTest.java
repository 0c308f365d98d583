package dev.lockstep.checks;

import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks the packages of all modules, at every depth. */
@Tag("slow")
class PackageStructureTest {
    private static final int MAX_FILES = 25;

    private static final JavaClasses CLASSES =
            new ClassFileImporter()
                    .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
                    .withImportOption(file -> !file.contains("/netty/wire/"))
                    .importPackages("dev.lockstep");

    @Test
    void packagesAreAcyclic() {
        slices().matching("dev.lockstep.(**)").should().beFreeOfCycles().check(CLASSES);
    }

    /** NullAway silently skips a package without the annotation. */
    @Test
    void everyPackageIsNullMarked() {
        assertThat(CLASSES.stream().map(JavaClass::getPackage).distinct())
                .isNotEmpty()
                .allMatch(each -> each.isAnnotatedWith(NullMarked.class));
    }

    /** An exported package cannot be split, because its types are released. */
    @Test
    void unexportedPackagesAreSmall() throws IOException {
        Map<String, Long> files = new TreeMap<>();
        for (Path module : PublishedModules.folders()) {
            files.putAll(filesOfUnexportedPackages(module.resolve("src/main/java")));
        }

        assertThat(files)
                .containsKeys("dev.lockstep.raft.cli", "dev.lockstep.raft.transport.netty.tls")
                .allSatisfy(
                        (name, count) ->
                                assertThat(count)
                                        .as("files in " + name)
                                        .isLessThanOrEqualTo(MAX_FILES));
    }

    private static Map<String, Long> filesOfUnexportedPackages(Path sources) throws IOException {
        try (Stream<Path> files = Files.walk(sources)) {
            return files.filter(
                            file ->
                                    file.toString().endsWith(".java")
                                            && !file.endsWith("module-info.java"))
                    .map(
                            file ->
                                    sources.relativize(file.getParent())
                                            .toString()
                                            .replace(File.separatorChar, '.'))
                    .filter(exported(sources).negate())
                    .collect(groupingBy(name -> name, counting()));
        }
    }

    /** A module without a descriptor exports every package but those of a command line. */
    private static Predicate<String> exported(Path sources) throws IOException {
        Path descriptor = sources.resolve("module-info.java");
        if (!Files.exists(descriptor)) {
            return name -> !(name + ".").contains(".cli.");
        }
        String declarations = Files.readString(descriptor);
        return name -> declarations.contains("exports " + name + ";");
    }
}
