package dev.lockstep.checks.leaks;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import dev.lockstep.checks.PublishedModules;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class LeakCoverageTest {
    private static final Pattern EXPORT = Pattern.compile("exports ([\\w.]+);");

    /** The API of the published libraries that have no module descriptor. */
    private static final Set<String> OTHER_PACKAGES = Set.of("dev.lockstep.raft.spring");

    private static final Map<String, String> EXEMPT_WITH_REASON =
            Map.of(
                    "dev.lockstep.raft.testkit.StateMachineFixture",
                    "has no thread or file, and closes only the test's own state machines");

    @Test
    void everyExportedCloseableIsInTheLeakTest() throws IOException {
        Set<String> packages = exportedPackages();
        List<String> closeables =
                new ClassFileImporter()
                                .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
                                .importPackages(packages)
                                .stream()
                                .filter(type -> packages.contains(type.getPackageName()))
                                .filter(
                                        type ->
                                                isPublic(type)
                                                        && type.isAssignableTo(AutoCloseable.class))
                                .map(JavaClass::getName)
                                .toList();
        Set<String> covered = new HashSet<>(EXEMPT_WITH_REASON.keySet());
        Kinds.all().forEach(kind -> kind.covers().forEach(type -> covered.add(type.getName())));

        assertThat(covered)
                .as("the types that Kinds opens and closes, or that are exempt")
                .containsExactlyInAnyOrderElementsOf(closeables);
    }

    private static boolean isPublic(JavaClass type) {
        return type.getModifiers().contains(JavaModifier.PUBLIC)
                && type.getEnclosingClass().map(LeakCoverageTest::isPublic).orElse(true);
    }

    private static Set<String> exportedPackages() throws IOException {
        Set<String> packages = new HashSet<>(OTHER_PACKAGES);
        for (Path module : PublishedModules.folders()) {
            Path descriptor = module.resolve("src/main/java/module-info.java");
            if (Files.exists(descriptor)) {
                EXPORT.matcher(Files.readString(descriptor))
                        .results()
                        .forEach(export -> packages.add(export.group(1)));
            }
        }
        for (String name : packages) {
            assertThat(
                            LeakCoverageTest.class.getResource(
                                    "/" + name.replace('.', '/') + "/package-info.class"))
                    .as("%s must be on this module's class path", name)
                    .isNotNull();
        }
        return packages;
    }
}
