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
    private final List<String> command;
    private final Process process;
    private final Path output;
    private int replies;

    Program(List<String> command, Path output) throws IOException {
        this(Path.of("."), command, output);
    }

    private Program(Path directory, List<String> command, Path output) throws IOException {
        this.command = command;
        this.output = output;
        process =
                new ProcessBuilder(command)
                        .directory(directory.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(output.toFile())
                        .start();
    }

    /** The exit code and the output of a command. */
    record Result(int exit, String output) {
        String requireSuccess() {
            assertThat(exit).as("the exit code after:%n%s", output).isZero();
            return output;
        }
    }

    /** Runs a command that must succeed, and returns its output. */
    static String run(List<String> command) throws IOException, InterruptedException {
        return runIn(Path.of("."), command).requireSuccess();
    }

    static Result runIn(Path directory, List<String> command)
            throws IOException, InterruptedException {
        Path output = Files.createTempFile(Path.of("target"), "command", ".log");
        try (Program program = new Program(directory, command, output)) {
            return program.finish();
        } finally {
            Files.delete(output);
        }
    }

    /** Closes the program's input, and waits until it exits. */
    Result finish() throws IOException, InterruptedException {
        process.getOutputStream().close();
        assertThat(process.waitFor(20, TimeUnit.MINUTES))
                .withFailMessage(() -> command + " hangs after:\n" + output())
                .isTrue();
        return new Result(process.exitValue(), output());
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
                                    .filter(line -> line.startsWith(Requests.REPLY))
                                    .toList();
                    if (lines.size() > earlier) {
                        return lines.get(earlier).substring(Requests.REPLY.length());
                    }
                    assertThat(wasAlive).as("the program exited:%n%s", text).isTrue();
                    return null;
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
