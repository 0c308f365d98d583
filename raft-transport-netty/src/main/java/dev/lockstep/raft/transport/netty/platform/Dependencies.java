package dev.lockstep.raft.transport.netty.platform;

import dev.lockstep.raft.model.LogText;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.transport.netty.codec.Frame;
import dev.lockstep.raft.transport.netty.codec.FrameDecoder;
import dev.lockstep.raft.transport.netty.codec.HandshakeFrames;
import dev.lockstep.raft.transport.netty.format.MessageFormats;
import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.net.URLConnection;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Checks the Netty and protobuf libraries that the application supplies, so that an unusable one
 * fails the start instead of every handshake. This class must load without either library.
 */
public final class Dependencies {
    private static final int OLDEST_NETTY_41_PATCH = 100;
    private static final Pattern VERSION = Pattern.compile("(\\d+\\.\\d+)\\.(\\d{1,9}).*");
    private static final String NETTY_REMEDY =
            " Import io.netty:netty-bom, at the latest 4.1 or 4.2 release, so that all Netty"
                    + " artifacts have that version, and exclude none of them.";

    /** One class of each required artifact. */
    private static final Map<String, String> NETTY =
            Map.of(
                    "netty-common", "io.netty.util.NetUtil",
                    "netty-buffer", "io.netty.buffer.ByteBuf",
                    "netty-resolver", "io.netty.resolver.AddressResolver",
                    "netty-transport", "io.netty.channel.Channel",
                    "netty-handler", "io.netty.handler.ssl.SslProvider");

    private static final Map<String, String> HTTP =
            Map.of(
                    "netty-codec", "io.netty.handler.codec.DecoderException",
                    "netty-codec-base", "io.netty.handler.codec.DecoderException",
                    "netty-codec-http", "io.netty.handler.codec.http.HttpRequest");

    /** Causes may form a cycle. */
    private static final int MAX_CAUSES = 64;

    private Dependencies() {}

    public static void check(HostIdentity self) throws IOException {
        Map<String, String> versions = new TreeMap<>();
        for (Map.Entry<String, String> artifact : NETTY.entrySet()) {
            require(artifact.getKey(), artifact.getValue());
            String version = nettyVersion(artifact.getKey(), artifact.getValue());
            if (version != null) {
                versions.put(artifact.getKey(), version);
            }
        }
        checkNettyVersions(versions);
        require("netty-codec (netty-codec-base in 4.2)", "io.netty.handler.codec.DecoderException");
        if (Set.copyOf(versions.values()).size() > 1) {
            TransportLog.LOG.warn(
                    "{}: Netty patch versions differ: {}.{}", self.node(), versions, NETTY_REMEDY);
        }
        checkProtobuf(self);
    }

    private static void require(String artifact, String className) throws IOException {
        try {
            Class.forName(className, false, Dependencies.class.getClassLoader());
        } catch (ClassNotFoundException | LinkageError e) {
            throw new IOException(
                    "The transport cannot load " + artifact + ": " + e + "." + NETTY_REMEDY, e);
        }
    }

    public static void checkNettyVersions(Map<String, String> versions) throws IOException {
        Set<String> lines = new HashSet<>();
        for (String version : versions.values()) {
            Matcher parts = VERSION.matcher(version);
            if (!parts.matches()) {
                continue;
            }
            String line = parts.group(1);
            lines.add(line);
            if (line.equals("4.0")
                    || (line.equals("4.1")
                            && Integer.parseInt(parts.group(2)) < OLDEST_NETTY_41_PATCH)) {
                throw new IOException(
                        "The transport needs Netty 4.1."
                                + OLDEST_NETTY_41_PATCH
                                + " or later, but found "
                                + versions
                                + "."
                                + NETTY_REMEDY);
            }
        }
        if (lines.size() > 1) {
            throw new IOException(
                    "The transport cannot run on mixed Netty versions: "
                            + versions
                            + "."
                            + NETTY_REMEDY);
        }
    }

    /**
     * Runs the generated code in both directions. This also initializes the generated classes on
     * the starting thread, so that their first use does not stall an event loop.
     */
    private static void checkProtobuf(HostIdentity self) throws IOException {
        try {
            byte[] hello =
                    HandshakeFrames.encode(
                            new Frame.Hello(1, 1, self, self.node(), 1, 1, null, ""));
            new FrameDecoder(new MessageFormats())
                    .decode(Arrays.copyOfRange(hello, Integer.BYTES, hello.length), null);
        } catch (LinkageError e) {
            throw incompatibleProtobuf(e);
        }
    }

    public static IOException incompatibleProtobuf(LinkageError error) {
        // After the first failure, the JVM repeats only the text of the initializer's exception.
        boolean isUnsafeDenied =
                String.valueOf(error.getCause()).contains("UnsupportedOperationException");
        return new IOException(
                isUnsafeDenied
                        ? "The transport cannot start because this version of protobuf-java needs"
                                + " sun.misc.Unsafe, which the JVM denies. Depend on"
                                + " com.google.protobuf:protobuf-java 4.36.2 or later, or start the"
                                + " JVM with --sun-misc-unsafe-memory-access=allow."
                        : "The transport cannot start because protobuf-java is missing or"
                                + " incompatible: "
                                + error
                                + ". Depend on com.google.protobuf:protobuf-java 3.25.x, or 4.27.5"
                                + " or later.",
                error);
    }

    public static IOException incompatibleNetty(LinkageError cause) {
        return new IOException(
                "The transport cannot start because a library is incomplete or incompatible: "
                        + cause
                        + "."
                        + NETTY_REMEDY,
                cause);
    }

    public static IOException incompatibleHttpCodec(LinkageError cause) {
        Map<String, String> versions = new TreeMap<>();
        for (Map<String, String> artifacts : List.of(NETTY, HTTP)) {
            artifacts.forEach(
                    (artifact, className) ->
                            versions.compute(
                                    artifact, (key, none) -> nettyVersion(key, className)));
        }
        return new IOException(
                "The admin endpoint cannot start because Netty's HTTP codec does not work with the"
                        + " rest of Netty "
                        + versions
                        + ": "
                        + cause
                        + "."
                        + NETTY_REMEDY,
                cause);
    }

    /**
     * Logs a connection's failure as an error if a {@link LinkageError} caused it. The other end is
     * then not at fault, and every later connection may fail in the same way.
     *
     * @return whether it was logged
     */
    public static boolean logIfIncompatible(Logger log, Throwable failure) {
        Throwable cause = failure;
        for (int i = 0; cause != null && i < MAX_CAUSES; i++, cause = cause.getCause()) {
            if (cause instanceof LinkageError) {
                log.error(
                        "A library is incomplete or incompatible; check the class path. If it is"
                                + " Netty, import io.netty:netty-bom",
                        LogText.escapeMessages(failure));
                return true;
            }
        }
        return false;
    }

    /** Returns whether the epoll artifacts, which share Netty's internals, match its version. */
    static boolean epollMatches() {
        Set<@Nullable String> versions = new HashSet<>();
        versions.add(nettyVersion("netty-transport", "io.netty.channel.Channel"));
        versions.add(nettyVersion("netty-transport-classes-epoll", "io.netty.channel.epoll.Epoll"));
        versions.add(
                nettyVersion("netty-transport-native-unix-common", "io.netty.channel.unix.Unix"));
        versions.remove(null);
        return versions.size() <= 1;
    }

    /**
     * Reads the version from the jar that holds the class. Netty's {@code Version.identify()} would
     * also report copies that other libraries have shaded.
     *
     * @return null if unknown, as in a repackaged jar
     */
    private static @Nullable String nettyVersion(String artifact, String className) {
        try {
            URL file =
                    Class.forName(className, false, Dependencies.class.getClassLoader())
                            .getResource("/" + className.replace('.', '/') + ".class");
            String root = "../".repeat((int) className.chars().filter(c -> c == '.').count());
            @SuppressWarnings("deprecation") // URI resolves nothing against a jar: URL
            URLConnection resource =
                    new URL(file, root + "META-INF/io.netty.versions.properties").openConnection();
            resource.setUseCaches(false);
            try (InputStream in = resource.getInputStream()) {
                Properties properties = new Properties();
                properties.load(in);
                return properties.getProperty(artifact + ".version");
            }
        } catch (IOException | ClassNotFoundException | LinkageError e) {
            return null;
        }
    }
}
