package dev.lockstep.checks;

import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.library.dependencies.SliceAssignment;
import com.tngtech.archunit.library.dependencies.SliceIdentifier;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

/** Checks the packages of all modules, at every depth. */
class PackageStructureTest {
    /**
     * Exported types that must stay in their module's root package although its sub-packages use
     * them. They are checked as a layer of their own, so they may not use those sub-packages.
     */
    private static final Set<String> BOTTOM_LAYER =
            Set.of(
                    "dev.lockstep.raft.storage.Disk",
                    "dev.lockstep.raft.transport.netty.CertificateNaming",
                    "dev.lockstep.raft.transport.netty.NettyCounters",
                    "dev.lockstep.raft.transport.netty.NettyOptions",
                    "dev.lockstep.raft.transport.netty.TlsOptions");

    private static final JavaClasses CLASSES =
            new ClassFileImporter()
                    .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
                    .withImportOption(file -> !file.contains("/netty/wire/"))
                    .withImportOption(file -> !file.contains("/jmh_generated/"))
                    .importPackages("dev.lockstep");

    @Test
    void packagesAreAcyclic() {
        slices().assignedFrom(new ByPackage()).should().beFreeOfCycles().check(CLASSES);
    }

    /** NullAway silently skips a package without the annotation. */
    @Test
    void everyPackageIsNullMarked() {
        assertThat(CLASSES.stream().map(JavaClass::getPackage).distinct())
                .isNotEmpty()
                .allMatch(each -> each.isAnnotatedWith(NullMarked.class));
    }

    private static final class ByPackage implements SliceAssignment {
        @Override
        public SliceIdentifier getIdentifierOf(JavaClass type) {
            String topLevel = type.getName().replaceFirst("\\$.*", "");
            String layer = BOTTOM_LAYER.contains(topLevel) ? " (bottom layer)" : "";
            return SliceIdentifier.of(type.getPackageName() + layer);
        }

        @Override
        public String getDescription() {
            return "packages";
        }
    }
}
