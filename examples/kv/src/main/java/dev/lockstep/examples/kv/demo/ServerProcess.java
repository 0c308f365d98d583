package dev.lockstep.examples.kv.demo;

import dev.lockstep.examples.kv.Server;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** A server in a child process that exits when this process does. */
final class ServerProcess {
    private static final long STOP_SECONDS = 8;

    private final Process process;

    private ServerProcess(Process process) {
        this.process = process;
    }

    /**
     * Starts a server.
     *
     * @param peers the value of {@code --peers}
     * @param data the data directory
     * @param tokenFile the file with the admin endpoint's token
     * @param backups the directory for scheduled backups, unless the environment names one
     * @param lines receives each line of the server's log
     */
    static ServerProcess start(
            String node,
            String peers,
            Path data,
            int redisPort,
            int httpPort,
            Path tokenFile,
            Path backups,
            Consumer<String> lines)
            throws IOException {
        // The child's standard input closes when this process exits, even if it is killed.
        List<String> command =
                List.of(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx512m",
                        "-XX:+UseSerialGC",
                        "--enable-native-access=ALL-UNNAMED",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Server.class.getName(),
                        "--cluster=demo",
                        "--node=" + node,
                        "--peers=" + peers,
                        "--data=" + data,
                        "--redis-port=" + redisPort,
                        "--http-port=" + httpPort,
                        "--exit-with-stdin");
        ProcessBuilder builder =
                new ProcessBuilder(command).redirectOutput(ProcessBuilder.Redirect.DISCARD);
        // Settings meant for another cluster's endpoint would conflict with the demo's.
        builder.environment().keySet().removeIf(name -> name.startsWith("LOCKSTEP_ADMIN_"));
        builder.environment().put("LOCKSTEP_ADMIN_TOKEN_FILE", tokenFile.toString());
        builder.environment().putIfAbsent("LOCKSTEP_BACKUP_DIRECTORY", backups.toString());
        builder.environment().putIfAbsent("LOCKSTEP_BACKUP_KEEP", "2");
        Process process = builder.start();
        Thread reader = new Thread(() -> forward(process, lines), node + "-log");
        reader.setDaemon(true);
        reader.start();
        return new ServerProcess(process);
    }

    private static void forward(Process process, Consumer<String> lines) {
        try (BufferedReader log =
                new BufferedReader(
                        new InputStreamReader(process.getErrorStream(), StandardCharsets.UTF_8))) {
            for (String line = log.readLine(); line != null; line = log.readLine()) {
                lines.accept(line);
            }
        } catch (IOException e) {
            // Killing the process closes the stream.
            lines.accept("killed");
        }
    }

    boolean isAlive() {
        return process.isAlive();
    }

    long pid() {
        return process.pid();
    }

    /** Ends the process as a crash would, and waits for it to exit. */
    void kill() throws InterruptedException {
        process.destroyForcibly();
        process.waitFor();
    }

    /**
     * Stops the server by closing its standard input, because Windows has no signal for an orderly
     * stop. Kills it if it does not exit in time.
     */
    void stop() throws InterruptedException {
        try {
            process.getOutputStream().close();
        } catch (IOException e) {
            process.destroy();
        }
        if (!process.waitFor(STOP_SECONDS, TimeUnit.SECONDS)) {
            kill();
        }
    }
}
