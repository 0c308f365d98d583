package dev.lockstep.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import japicmp.cmp.JApiCmpArchive;
import japicmp.cmp.JarArchiveComparator;
import japicmp.cmp.JarArchiveComparatorOptions;
import japicmp.config.Options;
import japicmp.filter.JavadocLikePackageFilter;
import japicmp.model.JApiClass;
import japicmp.output.OutputFilter;
import japicmp.output.stdout.StdoutOutputGenerator;
import java.lang.module.ModuleDescriptor;
import java.lang.module.ModuleFinder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javassist.CtClass;
import javassist.Modifier;
import javassist.NotFoundException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares every package that the released version exports with this version, using japicmp. */
class ExportedApiIT {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "raft-core",
                "raft-storage",
                "raft-storage-tools",
                "raft-transport-netty",
                "raft-metrics-micrometer",
                "raft-testkit"
            })
    void exportedApiIsSourceAndBinaryCompatible(String artifact) throws Exception {
        Version released = Version.released();
        Version current = Version.current();
        ModuleDescriptor before = module(released.jar(artifact));
        ModuleDescriptor after = module(current.jar(artifact));
        assertThat(after.name()).isEqualTo(before.name());
        assertThat(exports(after)).containsAll(exports(before));

        List<JApiClass> classes = compare(artifact, exports(before), released, current);

        assertThat(classes).isNotEmpty();
        assertThat(classes)
                .withFailMessage(() -> report(classes))
                .allMatch(type -> type.isBinaryCompatible() && type.isSourceCompatible());
    }

    /** In the reverse direction, every method added since the release is a removed one. */
    @Test
    void removedMethodIsDetected() throws Exception {
        List<String> packages = List.of("dev.lockstep.raft.node");
        assertThat(report(compare("raft-core", packages, Version.current(), Version.released())))
                .containsPattern("REMOVED METHOD: .* groupOptions\\(");
    }

    private static List<JApiClass> compare(
            String artifact, List<String> packages, Version from, Version to) {
        JarArchiveComparatorOptions options = new JarArchiveComparatorOptions();
        options.setClassPathMode(JarArchiveComparatorOptions.ClassPathMode.TWO_SEPARATE_CLASSPATHS);
        List<String> oldClassPath = new ArrayList<>();
        from.jars().forEach(jar -> oldClassPath.add(jar.toString()));
        // JUnit is an optional dependency of the testkit.
        oldClassPath.add(Version.current().jar("junit-jupiter-api").toString());
        options.setOldClassPath(oldClassPath);
        options.setNewClassPath(to.jars().stream().map(Path::toString).toList());
        for (String name : packages) {
            options.getFilters().getIncludes().add(new JavadocLikePackageFilter(name, true));
        }
        List<JApiClass> classes =
                new JarArchiveComparator(options)
                        .compare(
                                new JApiCmpArchive(from.jar(artifact).toFile(), "old"),
                                new JApiCmpArchive(to.jar(artifact).toFile(), "new"));
        // Drops private and package-private members, as japicmp's command line does.
        new OutputFilter(Options.newDefault()).filter(classes);
        classes.removeIf(
                type -> !type.getOldClass().map(ExportedApiIT::isAccessible).orElse(false));
        return classes;
    }

    /** A member of a package-private interface is marked public, but no application can name it. */
    private static boolean isAccessible(CtClass type) {
        try {
            CtClass outer = type.getDeclaringClass();
            return (type.getModifiers() & (Modifier.PUBLIC | Modifier.PROTECTED)) != 0
                    && (outer == null || isAccessible(outer));
        } catch (NotFoundException e) {
            throw new AssertionError(e);
        }
    }

    private static String report(List<JApiClass> classes) {
        Options options = Options.newDefault();
        options.setOutputOnlyModifications(true);
        List<JApiClass> broken = new ArrayList<>(classes);
        broken.removeIf(type -> type.isBinaryCompatible() && type.isSourceCompatible());
        return new StdoutOutputGenerator(options, broken).generate();
    }

    private static ModuleDescriptor module(Path jar) {
        return ModuleFinder.of(jar).findAll().iterator().next().descriptor();
    }

    private static List<String> exports(ModuleDescriptor module) {
        return module.exports().stream()
                .filter(export -> !export.isQualified())
                .map(ModuleDescriptor.Exports::source)
                .toList();
    }
}
