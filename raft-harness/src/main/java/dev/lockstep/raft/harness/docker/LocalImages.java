package dev.lockstep.raft.harness.docker;

import com.github.dockerjava.api.exception.NotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Makes images of this machine's programs, so that a run needs no registry. */
final class LocalImages {
    private static final String JAVA_HOME = System.getProperty("java.home");

    private LocalImages() {}

    static String jre() throws IOException, InterruptedException {
        String tag =
                Integer.toHexString(
                        Objects.hash(script("rootfs.sh"), JAVA_HOME, Runtime.version().toString()));
        String name = "lockstep-jre:" + tag;
        return exists(name) ? name : make("jre", tag);
    }

    /** Tags the image by its content, so that it includes tools installed since the last run. */
    static String tools() throws IOException, InterruptedException {
        return make("tools", null);
    }

    static String script(String name) throws IOException {
        try (InputStream in =
                Objects.requireNonNull(LocalImages.class.getResourceAsStream(name), name)) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private static String make(String kind, @Nullable String fixedTag)
            throws IOException, InterruptedException {
        Path context = Files.createTempDirectory("lockstep-" + kind);
        Path archive = context.resolve("rootfs.tar");
        Path dockerfile = context.resolve("Dockerfile");
        try {
            writeArchive(kind, archive);
            String repository = "lockstep-" + kind;
            String tag =
                    fixedTag != null
                            ? fixedTag
                            : Integer.toHexString(Arrays.hashCode(Files.readAllBytes(archive)));
            String name = repository + ":" + tag;
            if (!exists(name)) {
                // A build, because the Java client fails to send an archive for import.
                Files.writeString(dockerfile, "FROM scratch\nADD rootfs.tar /\n");
                Engine.call(
                        "build " + name,
                        client ->
                                client.buildImageCmd(context.toFile())
                                        .withTags(Set.of(name))
                                        .start()
                                        .awaitImageId());
            }
            return name;
        } finally {
            Files.deleteIfExists(archive);
            Files.deleteIfExists(dockerfile);
            Files.delete(context);
        }
    }

    private static void writeArchive(String kind, Path archive)
            throws IOException, InterruptedException {
        ProcessBuilder builder =
                new ProcessBuilder("bash", "-c", script("rootfs.sh"), "rootfs.sh", kind);
        builder.environment().put("JAVA_HOME", JAVA_HOME);
        Process process = builder.redirectOutput(archive.toFile()).start();
        String errors = new String(process.getErrorStream().readAllBytes(), StandardCharsets.UTF_8);
        if (process.waitFor() != 0) {
            throw new IOException(
                    "cannot make the "
                            + kind
                            + " image: "
                            + errors.strip()
                            + ". Install what is missing, or name an existing image.");
        }
    }

    private static boolean exists(String name) throws IOException {
        return Engine.call(
                "inspect " + name,
                client -> {
                    try {
                        client.inspectImageCmd(name).exec();
                        return true;
                    } catch (NotFoundException absent) {
                        return false;
                    }
                });
    }
}
