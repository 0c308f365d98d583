package dev.lockstep.raft.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.spi.ILoggingEvent;
import dev.lockstep.raft.runtime.LoggedLines;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated
class SecretFileTest {
    private static final String MAIN = "token";
    private static final String EXTRA = "token.also-accepted";
    private static final String MARKER = "token.generated";

    private final LoggedLines log = new LoggedLines(SecretFile.class);
    @TempDir Path directory;
    private SecretFile secret;

    /** Runs once, between the reads of the secret's file and the file beside it. */
    private Runnable duringRead = () -> {};

    @AfterEach
    void logHoldsNoSecret() {
        log.close();
        assertThat(log.all()).noneMatch(line -> line.getFormattedMessage().contains("pw-"));
    }

    @Test
    void changeTakesEffectOnceItHasSettled() throws IOException {
        write(MAIN, "pw-a\r\n");
        open();
        write(MAIN, "pw-"); // half written
        secret.poll();
        assertThat(accepted()).containsExactly("pw-a");
        write(MAIN, "pw-b");
        secret.poll();
        assertThat(accepted()).containsExactly("pw-a");
        secret.poll();
        assertThat(accepted()).containsExactly("pw-b");
        settle();
        assertThat(log.all()).hasSize(2);
    }

    @Test
    void checkingAnAttemptReadsNoFile() throws IOException {
        write(MAIN, "pw-a");
        open();
        write(MAIN, "pw-b");
        assertThat(accepted()).isEqualTo(accepted()).containsExactly("pw-a");
    }

    @Test
    void unusableFileKeepsAllValuesAndWarnsOnce() throws IOException {
        write(MAIN, "pw-a");
        write(EXTRA, "pw-b");
        open();
        Files.delete(directory.resolve(EXTRA));
        List<String> unusable = List.of("\n", "pw-invalid", "pw-\0", "x".repeat(70_000));
        for (String text : unusable) {
            write(MAIN, text);
            settle();
            assertThat(accepted()).containsExactly("pw-a", "pw-b");
        }
        Files.delete(directory.resolve(MAIN));
        settle();
        settle();
        assertThat(accepted()).containsExactly("pw-a", "pw-b");
        assertThat(log.warnings()).hasSize(unusable.size() + 1);

        write(MAIN, "pw-c");
        settle();
        assertThat(accepted()).containsExactly("pw-c");
    }

    @Test
    void brieflyMissingFileChangesNothing() throws IOException {
        write(MAIN, "pw-a");
        write(EXTRA, "pw-b");
        open();
        Files.delete(directory.resolve(EXTRA));
        secret.poll();
        assertThat(accepted()).containsExactly("pw-a", "pw-b");
        write(EXTRA, "pw-b");
        settle();
        assertThat(log.all()).hasSize(1);
    }

    @Test
    void startNeedsAValidSecret() throws IOException {
        write(EXTRA, "pw-b");
        assertThatThrownBy(this::open).hasMessageContaining("NoSuchFile");
        write(MAIN, "");
        assertThatThrownBy(this::open).hasMessageEndingWith("token: it is empty");
    }

    @Test
    void unusableSecondFileRefusesNoClient() throws IOException {
        write(MAIN, "pw-a");
        Files.createDirectory(directory.resolve(EXTRA));
        open();
        assertThat(log.warnings()).singleElement().asString().contains(EXTRA, "regular file");
        write(MAIN, "pw-b");
        settle();
        assertThat(accepted()).containsExactly("pw-a", "pw-b");
        write(MAIN, "");
        settle();
        assertThat(accepted()).containsExactly("pw-a", "pw-b");
    }

    @Test
    void emptyOrDeletedSecondFileAcceptsNothingExtra() throws IOException {
        write(MAIN, "pw-a");
        write(EXTRA, " \n");
        open();
        assertThat(accepted()).containsExactly("pw-a");
        write(EXTRA, "pw-b\n");
        settle();
        assertThat(accepted()).containsExactly("pw-a", "pw-b");
        Files.delete(directory.resolve(EXTRA));
        settle();
        assertThat(accepted()).containsExactly("pw-a");
        assertThat(log.all())
                .extracting(ILoggingEvent::getFormattedMessage)
                .satisfiesExactly(
                        line -> assertThat(line).endsWith("token; accepted values: 1"),
                        line -> assertThat(line).endsWith(EXTRA + "; accepted values: 2"),
                        line -> assertThat(line).endsWith("token; accepted values: 1"));
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "symbolic links need a privilege")
    void swapDuringAReadRefusesNeitherValue() throws IOException {
        mount("pw-a", "pw-b");
        for (String name : List.of(MAIN, EXTRA)) {
            Files.createSymbolicLink(directory.resolve(name), Path.of("..data", name));
        }
        duringRead = () -> mount("pw-b", "pw-a");
        open();
        assertThat(accepted()).containsExactly("pw-a", "pw-b");

        duringRead = () -> mount("pw-a", "pw-b");
        for (int i = 0; i < 3; i++) {
            secret.poll();
            assertThat(accepted()).containsExactly("pw-a", "pw-b");
        }
        mount("pw-c", "");
        settle();
        assertThat(accepted()).containsExactly("pw-c");
    }

    @Test
    void generatedValuesStayAcceptedAcrossRestarts() throws Exception {
        generate("pw-a");
        open();
        open();
        assertThat(log.warnings()).isEmpty();
        generate("pw-b");
        open();
        generate("pw-c");
        settle();
        assertThat(log.warnings()).singleElement().asString().contains("existingSecret");
        generate("pw-a");
        open();
        assertThat(accepted()).containsExactly("pw-a", "pw-b", "pw-c");
        assertThat(directory.resolve("history")).content().doesNotContain("pw-");
    }

    @Test
    void valueWithoutItsMarkerRevokesTheGeneratedOnesForGood() throws Exception {
        generate("pw-a");
        open();
        write(MAIN, "pw-b");
        settle();
        assertThat(accepted()).containsExactly("pw-b");
        assertThat(directory.resolve("history")).doesNotExist();
        generate("pw-c");
        settle();
        assertThat(accepted()).containsExactly("pw-c");

        Files.delete(directory.resolve(MARKER));
        write(MAIN, "pw-b");
        open();
        generate("pw-a");
        open();
        assertThat(accepted()).containsExactly("pw-a");
    }

    @Test
    void secondValueIsNotRememberedAsGenerated() throws Exception {
        generate("pw-a");
        write(EXTRA, "pw-b");
        open();
        Files.delete(directory.resolve(EXTRA));
        generate("pw-c");
        settle();
        assertThat(accepted()).containsExactly("pw-a", "pw-c");
    }

    private void open() throws IOException {
        secret =
                SecretFile.open(directory.resolve(MAIN), this::parse, directory.resolve("history"));
    }

    private String parse(String text) {
        Runnable action = duringRead;
        duringRead = () -> {};
        action.run();
        if (text.contains("invalid")) {
            throw new IllegalArgumentException("the value is invalid");
        }
        return text;
    }

    private void settle() {
        secret.poll();
        secret.poll();
    }

    private List<String> accepted() {
        return Stream.of("", " ", "pw-", "pw-a", "pw-b", "pw-c", "pw-invalid")
                .filter(value -> secret.accepts(value.getBytes(UTF_8)))
                .toList();
    }

    private void write(String name, String text) throws IOException {
        Files.writeString(directory.resolve(name), text);
    }

    private void generate(String value) throws Exception {
        byte[] hash = MessageDigest.getInstance("SHA-256").digest(value.getBytes(UTF_8));
        write(MAIN, value);
        write(MARKER, HexFormat.of().formatHex(hash) + "\n");
    }

    /** Replaces both files at once, as the kubelet does. */
    private void mount(String main, String extra) {
        try {
            Path version = Files.createTempDirectory(directory, "..version");
            Files.writeString(version.resolve(MAIN), main);
            Files.writeString(version.resolve(EXTRA), extra);
            Path link = Files.createSymbolicLink(directory.resolve("..next"), version);
            Files.move(link, directory.resolve("..data"), ATOMIC_MOVE);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
