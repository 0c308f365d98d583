package dev.lockstep.checks.ports;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.examples.kv.Server;
import dev.lockstep.raft.testkit.cluster.HeldPorts;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.ConnectException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import javax.net.SocketFactory;

/** The Redis port of a KV server's process. Its password is the token. */
final class RedisPort implements OpenPort {
    private static final int USAGE_ERROR = 2;

    private final HeldPorts ports = new HeldPorts();
    private final SetUp setUp;
    private final Certificates certificates;
    private final int port;
    private final Process process;

    RedisPort(SetUp setUp, Certificates certificates, Path directory) throws IOException {
        this.setUp = setUp;
        this.certificates = certificates;
        port = Integer.parseInt(ports.next("redis").replaceFirst(".*:", ""));
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(List.of("-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"));
        command.addAll(
                List.of("-cp", System.getProperty("java.class.path"), Server.class.getName()));
        command.addAll(List.of("--cluster=c", "--node=n1", "--peers=" + ports.next("n1")));
        command.addAll(List.of("--data=data", "--bind=" + setUp.host(), "--redis-port=" + port));
        if (setUp.hasTls()) {
            command.add("--redis-tls-certificate=" + certificates.file("n1.crt"));
            command.add("--redis-tls-key=" + certificates.file("n1.key"));
        }
        if (setUp.token()) {
            command.add("--requirepass=" + Caller.SECRET);
        }
        if (setUp.optOut()) {
            command.add("--redis-unprotected");
        }
        ports.letHostsListen();
        Path log = directory.resolve("log");
        process =
                new ProcessBuilder(command)
                        .directory(directory.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(log.toFile())
                        .start();
        await().atMost(Duration.ofMinutes(1))
                .ignoreException(ConnectException.class)
                .until(() -> !process.isAlive() || reply(Caller.ANYONE, "PING") != null);
        if (!process.isAlive()) {
            close();
            assertThat(process.exitValue()).as(Files.readString(log)).isEqualTo(USAGE_ERROR);
            throw new IllegalArgumentException(Files.readString(log));
        }
    }

    @Override
    public boolean reads(Caller caller) {
        return succeeds(caller, "EXISTS k");
    }

    @Override
    public boolean writes(Caller caller) {
        return succeeds(caller, "INCR k");
    }

    /** Waits out other errors, which a server sends until it has a leader. */
    private boolean succeeds(Caller caller, String command) {
        return await().pollDelay(Duration.ZERO)
                .atMost(Duration.ofMinutes(1))
                .until(() -> reply(caller, command), reply -> reply.matches(":\\d+|-NOAUTH.*"))
                .startsWith(":");
    }

    private String reply(Caller caller, String command) throws IOException {
        SocketFactory sockets =
                setUp.hasTls()
                        ? certificates.context(caller).getSocketFactory()
                        : SocketFactory.getDefault();
        try (Socket socket = sockets.createSocket("127.0.0.1", port)) {
            var replies = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
            if (caller.hasToken()) {
                socket.getOutputStream().write(("AUTH " + Caller.SECRET + "\r\n").getBytes(UTF_8));
                replies.readLine();
            }
            socket.getOutputStream().write((command + "\r\n").getBytes(UTF_8));
            return replies.readLine();
        }
    }

    @Override
    public void close() throws IOException {
        process.destroyForcibly().onExit().join();
        ports.close();
    }
}
