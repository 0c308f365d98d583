package dev.lockstep.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ExampleSourcesTest {
    @TempDir private Path released;
    @TempDir private Path current;

    @BeforeEach
    void writeEqualExamples() throws IOException {
        for (Path root : List.of(released, current)) {
            write(root, "Stock.java", "class Stock {}");
            write(root, "Server.java", "class Server { Stock stock; }");
            write(root, "ServerTest.java", "class ServerTest { String main = \"a.Server\"; }");
            write(root, "StockyTest.java", "class StockyTest {}");
            write(root, "app.properties", "a=1");
        }
    }

    @Test
    void newFileAffectsNothing() throws IOException {
        write(current, "Added.java", "class Added {}");
        assertThat(affected()).isEmpty();
    }

    @Test
    void changeAffectsIndirectUsers() throws IOException {
        write(current, "Stock.java", "record Stock() {}");
        assertThat(affected()).containsExactly("Server.java", "ServerTest.java", "Stock.java");
    }

    @Test
    void deletedTestIsAffected() throws IOException {
        Files.delete(current.resolve("src/StockyTest.java"));
        assertThat(affected()).containsExactly("StockyTest.java");
    }

    @Test
    void readerOfTheManualIsAlwaysAffected() throws IOException {
        for (Path root : List.of(released, current)) {
            write(root, "PageTest.java", "class PageTest { String page = \"README.md\"; }");
        }
        assertThat(affected()).containsExactly("PageTest.java");
    }

    @Test
    void changedResourceAffectsAllFiles() throws IOException {
        write(current, "app.properties", "a=2");
        assertThat(affected()).hasSize(4);
    }

    private List<String> affected() throws IOException {
        return ExampleSources.affected(released, current).stream()
                .map(file -> file.getFileName().toString())
                .toList();
    }

    private static void write(Path root, String name, String text) throws IOException {
        Files.writeString(Files.createDirectories(root.resolve("src")).resolve(name), text);
    }
}
