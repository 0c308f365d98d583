package dev.lockstep.raft.benchmarks.process;

import com.google.gson.Gson;
import java.io.BufferedReader;
import java.io.EOFException;
import java.io.File;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A child JVM that runs a {@link RequestLoop}. It is killed when this JVM exits. */
public final class ChildJvm {
    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final int EXIT_SECONDS = 5;
    private static final Gson GSON = new Gson();

    private final @Nullable Path log;
    private final Process process;

    /**
     * Starts the child.
     *
     * @param directory its working directory, which receives its {@code output.log}, or {@code
     *     null} to share this JVM's directory and standard error
     */
    public ChildJvm(
            @Nullable Path directory,
            List<String> flags,
            String classPath,
            Class<?> main,
            String... arguments)
            throws IOException {
        this(directory, Map.of(), flags, classPath, main, arguments);
    }

    /** Starts the child with further environment variables. */
    public ChildJvm(
            @Nullable Path directory,
            Map<String, String> environment,
            List<String> flags,
            String classPath,
            Class<?> main,
            String... arguments)
            throws IOException {
        log = directory == null ? null : Files.createDirectories(directory).resolve("output.log");
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.add("--enable-native-access=ALL-UNNAMED");
        command.addAll(flags);
        command.addAll(List.of("-cp", classPath, main.getName()));
        command.addAll(List.of(arguments));
        ProcessBuilder builder = new ProcessBuilder(command);
        builder.environment().putAll(environment);
        process =
                builder.directory(directory == null ? null : directory.toFile())
                        .redirectError(
                                log == null ? Redirect.INHERIT : Redirect.appendTo(log.toFile()))
                        .start();
        Runtime.getRuntime().addShutdownHook(new Thread(this::kill));
    }

    /** Returns this JVM's class path, in a form that is valid in any directory. */
    public static String ownClassPath() {
        return Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator, -1))
                .map(entry -> new File(entry).getAbsolutePath())
                .collect(Collectors.joining(File.pathSeparator));
    }

    /** Stops the processes and waits for their exit. */
    public static void stopAll(List<ChildJvm> children) {
        children.stream().map(ChildJvm::stop).toList().forEach(CompletableFuture::join);
    }

    public void awaitReady() throws IOException, InterruptedException {
        receive(String.class, Duration.ZERO);
    }

    public void send(Object request) throws IOException {
        sendLine(GSON.toJson(request));
    }

    public void sendLine(String request) throws IOException {
        process.outputWriter(StandardCharsets.UTF_8).append(request + "\n").flush();
    }

    /** Waits for the response to a request that should take about {@code expected}. */
    public <T> T receive(Class<T> type, Duration expected)
            throws IOException, InterruptedException {
        return receiveWithin(type, expected.multipliedBy(2).plus(TIMEOUT));
    }

    /** Waits for a response. Kills the child if none arrives in time. */
    public <T> T receiveWithin(Class<T> type, Duration limit)
            throws IOException, InterruptedException {
        long seconds = limit.toSeconds();
        FutureTask<String> response = new FutureTask<>(this::receiveLine);
        new Thread(response, "child-output").start();
        try {
            return GSON.fromJson(response.get(seconds, TimeUnit.SECONDS), type);
        } catch (ExecutionException e) {
            throw new IOException("a process failed; see " + errors(), e);
        } catch (TimeoutException e) {
            kill();
            throw new IOException("no response within " + seconds + " s; see " + errors(), e);
        }
    }

    /** Waits for a response, without a time limit. */
    public String receiveLine() throws IOException {
        BufferedReader output = process.inputReader(StandardCharsets.UTF_8);
        for (String line = output.readLine(); line != null; line = output.readLine()) {
            if (line.startsWith(RequestLoop.RESPONSE)) {
                return line.substring(RequestLoop.RESPONSE.length());
            } else if (log == null) {
                System.err.println(line);
            } else {
                Files.writeString(log, line + "\n", StandardOpenOption.APPEND);
            }
        }
        throw new EOFException("a process exited; see " + errors());
    }

    /** Fails if the process has exited: two servers of three would still produce figures. */
    public void checkAlive() throws IOException {
        if (!process.isAlive()) {
            throw new IOException("a process exited; see " + errors());
        }
    }

    /** Returns the processes that the child started, followed by the child. */
    public List<ProcessHandle> processes() {
        return Stream.concat(process.descendants(), Stream.of(process.toHandle())).toList();
    }

    /** Returns the user and system time of the child's threads. */
    public Duration cpuTime() {
        return process.info().totalCpuDuration().orElseThrow();
    }

    /** Sends SIGKILL and waits for the child to exit. */
    public void kill() {
        if (process.isAlive()) {
            processes().forEach(ProcessHandle::destroyForcibly);
            process.onExit().join();
        }
    }

    /** Sends SIGTERM first, so that JFR can write its recording. */
    private CompletableFuture<Void> stop() {
        process.destroy();
        return process.onExit()
                .completeOnTimeout(process, EXIT_SECONDS, TimeUnit.SECONDS)
                .thenRun(this::kill);
    }

    private String errors() {
        return log == null ? "standard error" : log.toString();
    }
}
