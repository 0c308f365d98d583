package dev.lockstep.raft.benchmarks.coordination;

import java.io.BufferedReader;
import java.io.EOFException;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;

/** A child JVM that runs a {@link Worker} in a directory of its own. */
final class WorkerProcess {
    private static final Duration PATIENCE = Duration.ofSeconds(90);
    private static final int EXIT_SECONDS = 20;

    private final Path log;
    private final Process process;

    WorkerProcess(Path directory, List<String> jvmFlags, String... arguments) throws IOException {
        log = Files.createDirectories(directory).resolve("output.log");
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(jvmFlags);
        command.addAll(List.of("-cp", absoluteClassPath(), Worker.class.getName()));
        command.addAll(List.of(arguments));
        process =
                new ProcessBuilder(command)
                        .directory(directory.toFile())
                        .redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()))
                        .start();
        Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
    }

    void awaitReady() throws IOException, InterruptedException {
        response(PATIENCE);
    }

    Result run(String workload, Duration length) throws IOException, InterruptedException {
        process.outputWriter(StandardCharsets.UTF_8).append(workload + " " + length + "\n").flush();
        return Result.parse(response(length.multipliedBy(2).plus(PATIENCE)));
    }

    /** Fails if the process has exited: two servers of three would still produce figures. */
    void checkAlive() throws IOException {
        if (!process.isAlive()) {
            throw new IOException("a process exited; see " + log);
        }
    }

    /** Sends SIGTERM first, so that JFR can write its recording. */
    CompletableFuture<Process> stop() {
        process.destroy();
        return process.onExit()
                .completeOnTimeout(process, EXIT_SECONDS, TimeUnit.SECONDS)
                .thenCompose(stopped -> stopped.destroyForcibly().onExit());
    }

    private String response(Duration timeout) throws IOException, InterruptedException {
        FutureTask<String> response = new FutureTask<>(this::readResponse);
        new Thread(response, "worker-output").start();
        try {
            return response.get(timeout.toSeconds(), TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            throw new IOException("a process failed; see " + log, e);
        } catch (TimeoutException e) {
            throw new IOException(
                    "no response within " + timeout.toSeconds() + " s; see " + log, e);
        }
    }

    private String readResponse() throws IOException {
        BufferedReader output = process.inputReader(StandardCharsets.UTF_8);
        for (String line = output.readLine(); line != null; line = output.readLine()) {
            if (line.startsWith(Worker.RESPONSE)) {
                return line.substring(Worker.RESPONSE.length());
            }
            Files.writeString(log, line + "\n", StandardOpenOption.APPEND);
        }
        throw new EOFException();
    }

    private static String absoluteClassPath() {
        return Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator, -1))
                .map(entry -> new File(entry).getAbsolutePath())
                .collect(Collectors.joining(File.pathSeparator));
    }
}
