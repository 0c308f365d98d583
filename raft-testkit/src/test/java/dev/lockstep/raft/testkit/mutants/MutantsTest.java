package dev.lockstep.raft.testkit.mutants;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Keeps the mutants in step with the sources. {@code raft-testkit/mutants} runs all of them. */
class MutantsTest {
    private static final long SEEDS_CPU_SECONDS = 120;

    private final Path root = Path.of("").toAbsolutePath().getParent();
    private final String classPath = System.getProperty("java.class.path");

    private List<Mutant> mutants() throws IOException {
        return Mutant.in(root.resolve("raft-testkit/mutants.d"));
    }

    /** Protocol mutants are caught in seconds; others may take minutes, too long for a build. */
    private static boolean isOfProtocol(Mutant mutant) {
        return mutant.test() == null
                && mutant.edits().stream()
                        .allMatch(
                                edit -> edit.file().matches("raft-core/.*/raft/(core|quorum)/.*"));
    }

    @Test
    void everyMutantApplies() throws Exception {
        assertThat(mutants())
                .isNotEmpty()
                .allSatisfy(mutant -> assertThat(mutant.applyTo(root)).isNotEmpty());
    }

    @Test
    void everyNamedTestExists() throws Exception {
        for (Mutant mutant : mutants()) {
            if (mutant.test() != null) {
                assertThat(mutant.test().qualifiedName(root)).endsWith(mutant.test().name());
            }
        }
    }

    @Test
    void moduleIsCompiledOnlyIfAMutantChangesADeclaration(@TempDir Path project) throws Exception {
        Path sources = Files.createDirectories(project.resolve("m/src/main/java"));
        Files.writeString(
                sources.resolve("A.java"),
                "class A { static final int N = 1; int f() { return 2; } }");
        Files.writeString(sources.resolve("B.java"), "class B { int n = A.N; }");
        Path original = project.resolve("m/target/classes");
        try (MutantCompiler compiler = new MutantCompiler(project, original.toString())) {
            compiler.compile(replacing("2", "2"), project.resolve("first"));
            Files.createDirectories(original.getParent());
            Files.move(project.resolve("first"), original);
            compiler.compile(replacing("2", "3"), project.resolve("body"));
            compiler.compile(replacing("1", "3"), project.resolve("constant"));
        }
        assertThat(project.resolve("body/A.class")).exists();
        assertThat(project.resolve("body/B.class")).doesNotExist();
        assertThat(project.resolve("constant/B.class")).exists();
    }

    private static Mutant replacing(String find, String replacement) {
        return Mutant.parse(
                "test",
                List.of(
                        "1: t",
                        "? ATest",
                        "@ m/src/main/java/A.java",
                        "- " + find,
                        "+ " + replacement));
    }

    /** The other modules are built after this one. */
    @Test
    @Tag("long")
    void everySimulatedMutantCompiles(@TempDir Path folder) throws Exception {
        List<String> broken = new ArrayList<>();
        try (MutantCompiler compiler = new MutantCompiler(root, classPath)) {
            for (Mutant mutant : mutants().stream().filter(Mutant::isSimulated).toList()) {
                try {
                    compiler.compileChanged(mutant, folder.resolve(mutant.id()));
                } catch (IllegalArgumentException e) {
                    broken.add(e.getMessage());
                }
            }
        }
        assertThat(broken).as("mutants that no longer compile").isEmpty();
    }

    @Test
    @Tag("long")
    void mutantChosenBySeedIsCaught(@TempDir Path folder) throws Exception {
        long seed = Long.getLong("lockstep.seed", 1);
        System.out.println("mutant of -Dlockstep.seed=" + seed);
        List<Mutant> all = mutants().stream().filter(MutantsTest::isOfProtocol).toList();
        MutantRunner hunter =
                new MutantRunner(
                        root,
                        classPath
                                + File.pathSeparator
                                + root.resolve("raft-core/target/test-classes")
                                + File.pathSeparator
                                + root.resolve("raft-storage/target/test-classes"));
        Mutant mutant = all.get(new SplittableRandom(seed).nextInt(all.size()));
        MutantRunner.Result trail;
        try (MutantCompiler compiler = new MutantCompiler(root, classPath)) {
            Path classes = folder.resolve("classes");
            compiler.compile(mutant, classes);
            trail = hunter.bySearch(mutant, classes);
            if (!trail.isCaught()) {
                trail = hunter.bySeeds(classes, 1, SEEDS_CPU_SECONDS);
            }
        }
        System.out.println(mutant + ": " + trail);
        assertThat(trail.isCaught()).as("-Dlockstep.seed=" + seed + ": " + mutant).isTrue();
    }
}
