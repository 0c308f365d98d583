package dev.lockstep.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import japicmp.cmp.JApiCmpArchive;
import japicmp.cmp.JarArchiveComparator;
import japicmp.cmp.JarArchiveComparatorOptions;
import japicmp.filter.JavadocLikePackageFilter;
import japicmp.model.JApiChangeStatus;
import japicmp.model.JApiClass;
import japicmp.model.JApiCompatibility;
import japicmp.model.JApiImplementedInterface;
import japicmp.model.JApiMethod;
import java.lang.module.ModuleDescriptor;
import java.lang.module.ModuleFinder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javassist.CtBehavior;
import javassist.CtClass;
import javassist.CtConstructor;
import javassist.CtMember;
import javassist.CtMethod;
import javassist.Modifier;
import javassist.NotFoundException;
import javassist.bytecode.Descriptor;
import org.junit.jupiter.api.Test;

/**
 * Checks with japicmp that source code which uses the {@link ManualApi} still compiles, apart from
 * the {@link Breaks}. Enums, sealed types and records may grow.
 */
class ExportedApiIT {
    /** Optional dependencies, and those of modules that the KV server does not use. */
    private static final Pattern ABSENT_LIBRARIES =
            Pattern.compile(
                    "(org\\.(junit|rocksdb|springframework|testcontainers)|net\\.javacrumbs|com\\.github|redis)\\..*");

    /** The names of all differences from the release, which a row may use. */
    private final Set<String> differences = new HashSet<>();

    /** The differences in the manual's API, each as the names of which a row must use one. */
    private final List<List<String>> breaks = new ArrayList<>();

    private final Set<String> goneTypes = new HashSet<>();
    private ManualApi manual;

    @Test
    void apiOfTheManualStillCompiles() throws Exception {
        Version released = Release.version();
        Version current = Version.current();
        List<String> artifacts = artifacts();
        List<JApiClass> types = compare(artifacts, released, current);
        Map<String, CtClass> before = exported(types, JApiClass::getOldClass, artifacts, released);
        Map<String, CtClass> after = exported(types, JApiClass::getNewClass, artifacts, current);
        manual = new ManualApi(Release.source(), before);
        assertThat(before.values().stream().filter(manual::has).map(CtClass::getName))
                .map(ManualApi::nameOf)
                .contains("RaftHost.Builder", "GroupStatus.Backlog", "LogStore", "Harness")
                .doesNotContain("SimulatedDisk", "HistoryWriter");

        goneTypes.addAll(before.keySet());
        goneTypes.removeAll(after.keySet());
        for (JApiClass type : types) {
            String name = type.getFullyQualifiedName();
            if (goneTypes.contains(name)) {
                add(manual.has(before.get(name)), namesOfGoneType(name));
            } else if (before.containsKey(name)) {
                findDifferences(type, before.get(name));
            }
        }

        List<String> listed = Breaks.names(Breaks.Kind.API);
        List<String> found = new ArrayList<>(listed);
        found.retainAll(differences);
        breaks.stream()
                .filter(names -> names.stream().noneMatch(listed::contains))
                .forEach(names -> found.add(names.get(0)));
        Breaks.assertListed(Breaks.Kind.API, found);
    }

    private void add(boolean isInManual, List<String> names) {
        differences.addAll(names);
        if (isInManual) {
            breaks.add(names);
        }
    }

    /** The row of a type that is gone also covers its nested types. */
    private List<String> namesOfGoneType(String type) {
        return Stream.of(type, type.replaceFirst("\\$.*", ""))
                .filter(goneTypes::contains)
                .map(ManualApi::nameOf)
                .toList();
    }

    private void findDifferences(JApiClass type, CtClass old) {
        String name = ManualApi.nameOf(old.getName());
        // The type's other changes repeat those of its supertypes and members.
        if (type.getCompatibilityChanges().stream()
                .filter(change -> change.getType().name().startsWith("CLASS_"))
                .anyMatch(change -> !change.isSourceCompatible())) {
            add(manual.has(old), List.of(name));
        }
        for (JApiImplementedInterface each : type.getInterfaces()) {
            String parent = each.getFullyQualifiedName();
            if (each.getChangeStatus() == JApiChangeStatus.REMOVED && !goneTypes.contains(parent)) {
                boolean isUsable =
                        !parent.startsWith("dev.lockstep.") || manual.has(each.getCtClass());
                add(manual.has(old) && isUsable, List.of(name));
            }
        }
        type.getFields().forEach(each -> check(each, each.getOldFieldOptional()));
        type.getConstructors().forEach(each -> check(each, each.getOldConstructor()));
        type.getMethods().forEach(each -> check(each, each.getOldMethod()));
        if (!ManualApi.isSealed(old)
                && !old.isAnnotation()
                && type.getMethods().stream().anyMatch(ExportedApiIT::hasBecomeAbstract)) {
            add(manual.has(old), List.of((old.isInterface() ? "implements " : "extends ") + name));
        }
    }

    private static boolean hasBecomeAbstract(JApiMethod method) {
        Predicate<CtMethod> isAbstract = each -> Modifier.isAbstract(each.getModifiers());
        return !method.isSourceCompatible()
                && method.getNewMethod().filter(isAbstract).isPresent()
                && method.getOldMethod().filter(isAbstract).isEmpty();
    }

    private void check(JApiCompatibility change, Optional<? extends CtMember> old) {
        if (change.isSourceCompatible()
                || old.isEmpty()
                || change instanceof JApiMethod method && hasBecomeAbstract(method)) {
            return;
        }
        CtMember member = old.orElseThrow();
        String type = ManualApi.nameOf(member.getDeclaringClass().getName());
        String name =
                member instanceof CtConstructor ? "new " + type : type + "." + member.getName();
        List<String> names = new ArrayList<>();
        if (member instanceof CtBehavior) {
            String parameters = Descriptor.toString(member.getSignature());
            names.add(
                    name
                            + parameters
                                    .replaceAll("\\w+\\.", "")
                                    .replace('$', '.')
                                    .replace(",", ", "));
        }
        names.add(name);
        // The row of a type that is gone covers the members that took or returned it.
        ManualApi.typesIn(member).stream().forEach(each -> names.addAll(namesOfGoneType(each)));
        add(manual.has(member), names);
    }

    /** Returns the release's published modules. The command is a program, and has no API. */
    private static List<String> artifacts() throws Exception {
        String script = Breaks.ROOT.resolve("scripts/modules").toString();
        return Program.run(List.of(script, "--root", Release.source().toString()))
                .lines()
                .map(folder -> Path.of(folder).getFileName().toString())
                .filter(artifact -> !artifact.equals("raft-cli"))
                .toList();
    }

    private static List<JApiClass> compare(List<String> artifacts, Version from, Version to) {
        for (String artifact : artifacts) {
            assertThat(module(to.jar(artifact)).name())
                    .isEqualTo(module(from.jar(artifact)).name());
        }
        JarArchiveComparatorOptions options = new JarArchiveComparatorOptions();
        options.setClassPathMode(JarArchiveComparatorOptions.ClassPathMode.TWO_SEPARATE_CLASSPATHS);
        options.getIgnoreMissingClasses()
                .setIgnoreMissingClassRegularExpression(List.of(ABSENT_LIBRARIES));
        options.setOldClassPath(from.jars().stream().map(Path::toString).toList());
        options.setNewClassPath(to.jars().stream().map(Path::toString).toList());
        Stream.concat(packages(artifacts, from).stream(), packages(artifacts, to).stream())
                .distinct()
                .map(name -> new JavadocLikePackageFilter(name, true))
                .forEach(options.getFilters().getIncludes()::add);
        return new JarArchiveComparator(options)
                .compare(archives(artifacts, from), archives(artifacts, to));
    }

    private static List<JApiCmpArchive> archives(List<String> artifacts, Version version) {
        return artifacts.stream()
                .map(artifact -> new JApiCmpArchive(version.jar(artifact).toFile(), artifact))
                .toList();
    }

    private static Map<String, CtClass> exported(
            List<JApiClass> types,
            Function<JApiClass, Optional<CtClass>> side,
            List<String> artifacts,
            Version version) {
        Set<String> packages = packages(artifacts, version);
        return types.stream()
                .flatMap(type -> side.apply(type).stream())
                .filter(type -> packages.contains(type.getPackageName()) && isAccessible(type))
                .collect(Collectors.toMap(CtClass::getName, type -> type));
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

    /** Returns the exported packages. A jar without a module descriptor exports all. */
    private static Set<String> packages(List<String> artifacts, Version version) {
        Set<String> packages = new HashSet<>();
        for (String artifact : artifacts) {
            ModuleDescriptor module = module(version.jar(artifact));
            if (module.isAutomatic()) {
                packages.addAll(module.packages());
            }
            module.exports().stream()
                    .filter(export -> !export.isQualified())
                    .forEach(export -> packages.add(export.source()));
        }
        return packages;
    }

    private static ModuleDescriptor module(Path jar) {
        return ModuleFinder.of(jar).findAll().iterator().next().descriptor();
    }
}
