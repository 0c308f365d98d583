package com.example.inventory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Consumer;
import java.util.spi.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Edits the tutorial's source as the guide to releases does, and deploys each jar over the last.
 */
@Tag("slow")
class NextReleasesTest {
    private static final String DEPLOY_TEST =
            """
            package com.example.released;

            import com.example.released.Inventory.*;
            import dev.lockstep.raft.testkit.upgrade.UpgradeCheck;
            import java.nio.file.Path;

            public class DeployTest implements java.util.function.Consumer<Path> {
                public void accept(Path previousJar) {
                    UpgradeCheck.of(Inventory::new, Inventory.CODECS)
                            .commands(new Add("apple", 5), new Reserve("o1", "apple", 2, "web"))
                            .commands(new Reserve("o2", "apple", 1, "shop"), new Confirm("o1"))
                            .queries(new Count("apple"))
                            .rollFrom(previousJar);
                }
            }
            """;

    @TempDir Path root;
    private String source;
    private int releases;
    private Path current;

    private void edit(String before, String after) {
        assertThat(source).contains(before);
        source = source.replace(before, after);
    }

    private void addAComponentWithADefault() {
        edit(
                "record Reserve(String order, String item, int amount) implements Change {}",
                """
                record Reserve(String order, String item, int amount, @DefaultsTo("web") String channel)
                        implements Change {}
                """);
        edit(
                "record Reservation(String item, int amount, long expiresMillis) {}",
                """
                record Reservation(
                        String item, int amount, long expiresMillis, @DefaultsTo("web") String channel) {}
                """);
        edit(
                "reserve.amount(), expiresMillis);",
                "reserve.amount(), expiresMillis, reserve.channel());");
    }

    private void enableANewEffect() {
        edit(
                "record Expire() implements Change {}",
                "record Expire() implements Change {} record DropChannels() implements Change {}");
        edit("soldItemByOrder) {}", "soldItemByOrder, boolean dropsChannels) {}");
        edit("new LinkedHashMap<>(), Map.of()));", "new LinkedHashMap<>(), Map.of(), false));");
        edit("case Expire() ->", "case DropChannels() -> dropChannels(); case Expire() ->");
        edit("reserve.channel());", "state().dropsChannels() ? \"web\" : reserve.channel());");
        edit(
                "private Result add(",
                """
                @Override
                protected @Nullable Change enablingCommand() {
                    return state().dropsChannels() ? null : new DropChannels();
                }

                private Result dropChannels() {
                    State old = state();
                    old.reservations().replaceAll((_, each) ->
                            new Reservation(each.item(), each.amount(), each.expiresMillis(), "web"));
                    setState(new State(old.stock(), old.reservations(), old.soldItemByOrder(), true));
                    return new Available(0);
                }
                private Result add(""");
    }

    private void retireTheComponent() {
        source =
                source.replaceFirst(
                        "record Reservation\\([^{]*\\{}",
                        """
                        record Reservation(String item, int amount, long expiresMillis) {
                            @Retired("channel") @DefaultsTo("web") static final String CHANNEL = "web";
                        }
                        """);
        source =
                source.replaceAll(
                        "(expiresMillis|expiresMillis\\(\\)), [^;]*?(\"web\"|channel\\(\\))\\)(\\)?;)",
                        "$1)$3");
    }

    @Test
    void serviceGoesThroughItsReleases() throws Exception {
        readTutorial();
        Path first = release(false, "");
        addAComponentWithADefault();
        Path second = release(true, "BOOT-INF/classes");
        deploy(first);

        String withChannels = source;
        retireTheComponent();
        release(true, "");
        assertThatThrownBy(() -> deploy(second))
                .hasMessageContaining("Retire a component only after");

        source = withChannels;
        enableANewEffect();
        Path third = release(true, "");
        deploy(second);

        retireTheComponent();
        release(true, "");
        deploy(third);

        assertThatThrownBy(() -> deploy(root.resolve("absent.jar")))
                .hasMessageContaining("does not exist");
        assertThatThrownBy(() -> deploy(root)).hasMessageContaining("has no class");
    }

    private void readTutorial() throws IOException {
        source = Files.readString(Path.of("src/main/java/com/example/inventory/Inventory.java"));
        edit(
                "package com.example.inventory;",
                "package com.example.released; import dev.lockstep.raft.jackson.*;");
    }

    /** Compiles the source, and returns a jar that has its classes in a folder. */
    private Path release(boolean hasTest, String folder) throws IOException {
        Path home = Files.createDirectories(root.resolve("release" + ++releases));
        Path classes = home.resolve("jar").resolve(folder);
        Path main = Files.writeString(home.resolve("Inventory.java"), source);
        Path test = Files.writeString(home.resolve("DeployTest.java"), hasTest ? DEPLOY_TEST : "");
        String classPath = System.getProperty("java.class.path");
        run(
                "javac",
                "-proc:none",
                "-cp",
                classPath,
                "-d",
                classes.toString(),
                main.toString(),
                test.toString());
        Path jar = home.resolve("inventory.jar");
        run("jar", "-cf", jar.toString(), "-C", home.resolve("jar").toString(), ".");
        current = classes;
        return jar;
    }

    private static void run(String tool, String... arguments) {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(output);
        int status = ToolProvider.findFirst(tool).orElseThrow().run(out, out, arguments);
        assertThat(status).as("%s", output).isZero();
    }

    @SuppressWarnings("unchecked") // the class is that of DEPLOY_TEST
    private void deploy(Path previousJar) throws Exception {
        try (URLClassLoader classes =
                new URLClassLoader(
                        new URL[] {current.toUri().toURL()}, getClass().getClassLoader())) {
            Object test =
                    classes.loadClass("com.example.released.DeployTest")
                            .getConstructor()
                            .newInstance();
            ((Consumer<Path>) test).accept(previousJar);
        }
    }
}
