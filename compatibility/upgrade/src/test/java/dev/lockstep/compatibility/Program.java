package dev.lockstep.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.harness.client.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** A child process whose output goes to a file. */
final class Program implements AutoCloseable {
    /** The prefix that tells a program's replies from its log lines. */
    static final String REPLY = "reply: ";

    private final List<String> command;
    private final Process process;
    private final Path output;
    private int replies;

    Program(List<String> command, Path output) throws IOException {
        this.command = command;
        this.output = output;
        process =
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(output.toFile())
                        .start();
    }

    /** Runs a command that must succeed, and returns its output. */
    static String run(List<String> command) throws IOException, InterruptedException {
        Path output = Files.createTempFile(Path.of("target"), "command", ".log");
        try (Program program = new Program(command, output)) {
            program.finish();
            return program.output();
        } finally {
            Files.delete(output);
        }
    }

    /** Closes the program's input, and requires it to succeed. */
    void finish() throws IOException, InterruptedException {
        process.getOutputStream().close();
        boolean succeeded = process.waitFor(10, TimeUnit.MINUTES) && process.exitValue() == 0;
        assertThat(succeeded).as("%s printed:%n%s", command, output()).isTrue();
    }

    /** Sends a line and waits for the reply. */
    String ask(String request) throws InterruptedException {
        try {
            process.getOutputStream().write((request + "\n").getBytes(UTF_8));
            process.getOutputStream().flush();
        } catch (IOException e) {
            throw new AssertionError("the program exited:\n" + output(), e);
        }
        return awaitReply();
    }

    String awaitReply() throws InterruptedException {
        int earlier = replies++;
        return Await.value(
                Await.DEFAULT_TIMEOUT,
                () -> "no reply in " + output + ":\n" + output(),
                () -> {
                    boolean wasAlive = process.isAlive();
                    String text = output();
                    List<String> lines =
                            text.substring(0, text.lastIndexOf('\n') + 1)
                                    .lines()
                                    .filter(line -> line.startsWith(REPLY))
                                    .toList();
                    if (lines.size() > earlier) {
                        return lines.get(earlier).substring(REPLY.length());
                    }
                    assertThat(wasAlive).as("the program exited:%n%s", text).isTrue();
                    return null;
                });
    }

    /** Waits until a number of lines contain a text. */
    void awaitLines(String text, int count) throws InterruptedException {
        Await.until(
                () -> "fewer than " + count + " lines have '" + text + "':\n" + output(),
                () -> {
                    assertThat(process.isAlive()).as("the program exited:%n%s", output()).isTrue();
                    return output().lines().filter(line -> line.contains(text)).count() >= count;
                });
    }

    String output() {
        try {
            return new String(Files.readAllBytes(output), UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Kills the process and waits until it has exited. */
    @Override
    public void close() {
        process.descendants().forEach(ProcessHandle::destroyForcibly);
        process.destroyForcibly().onExit().join();
    }
}
