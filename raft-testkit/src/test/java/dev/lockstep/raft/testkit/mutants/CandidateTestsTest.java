package dev.lockstep.raft.testkit.mutants;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.testkit.mutants.CandidateTests.Selection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CandidateTestsTest {
    private static final List<Selection> CORE = List.of(new Selection("module", "core/**"));

    @TempDir Path root;

    private void write(String name, String source) throws IOException {
        Path file = root.resolve("module/src/test/java/dev/lockstep/raft/" + name + ".java");
        Files.createDirectories(file.getParent());
        Files.writeString(file, source);
    }

    @Test
    void includesSubPackagesAndListsSlowClassesLast() throws IOException {
        write("core/ATest", "@Tag(\"slow\")\nclass ATest {}");
        write("core/BTest", "class BTest {\n    @Tag(\"slow\") void test() {} }");
        write("core/log/BTest", "class BTest {}");
        write("core/Fixture", "class Fixture {}");
        assertThat(new CandidateTests(root).list(CORE))
                .containsExactly(
                        "dev.lockstep.raft.core.BTest",
                        "dev.lockstep.raft.core.log.BTest",
                        "dev.lockstep.raft.core.ATest");
    }

    @Test
    void rejectsASelectionWithoutTests() throws IOException {
        write("moved/ATest", "class ATest {}");
        assertThatThrownBy(() -> new CandidateTests(root).list(CORE))
                .hasMessageContaining("no tests match core/**");
    }

    @Test
    void storageMutantRunsStorageTestsFirstAndNeverTheMutantTests() throws IOException {
        Mutant mutant = Mutant.parse("test", List.of("1: title", "@ raft-storage/A.java", "- a"));
        List<String> tests = new CandidateTests(Path.of("..")).forMutant(mutant);
        assertThat(tests.get(0)).startsWith("dev.lockstep.raft.storage.");
        assertThat(tests).doesNotHaveDuplicates().noneMatch(test -> test.contains(".mutants."));
    }
}
