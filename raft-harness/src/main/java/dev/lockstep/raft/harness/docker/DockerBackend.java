package dev.lockstep.raft.harness.docker;

import dev.lockstep.raft.harness.cluster.Application;
import dev.lockstep.raft.harness.cluster.Backend;
import dev.lockstep.raft.harness.cluster.Cluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Runs each node as a container of the application's image, on a local Docker engine.
 *
 * <p>The image's entry point receives {@link Application#arguments}. The image needs no tools or
 * privileges: faults are injected from separate containers that share a node's namespaces.
 */
public final class DockerBackend implements Backend {
    private final ImageSettings images;
    private final @Nullable String toolsImage;

    private DockerBackend(Builder builder) {
        images =
                new ImageSettings(
                        builder.image,
                        builder.previousImage,
                        builder.dataDirectory,
                        builder.environment,
                        builder.clockFaults);
        toolsImage = builder.toolsImage;
    }

    /** Returns a builder for nodes that run the named image. */
    public static Builder builder(String image) {
        return new Builder(image);
    }

    /** Returns why containers cannot be started on this machine, or empty if they can. */
    public static Optional<String> unavailable() {
        try {
            Engine.client();
            return Optional.empty();
        } catch (IOException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        } catch (NoClassDefFoundError e) {
            return Optional.of(
                    "add org.testcontainers:testcontainers to the class path, which lacks "
                            + e.getMessage());
        }
    }

    /**
     * Returns the name of a base image with bash and a small Java runtime, for Linux machines that
     * cannot pull one. The first call links it from the running JDK, and the engine keeps it.
     */
    public static String localJreImage() throws IOException, InterruptedException {
        requireEngine();
        return LocalImages.jre();
    }

    private static void requireEngine() throws IOException {
        Optional<String> reason = unavailable();
        if (reason.isPresent()) {
            throw new IOException(reason.get());
        }
    }

    @Override
    public String name() {
        return "docker";
    }

    @Override
    public Cluster create(Application application, List<String> nodes, Path directory)
            throws IOException, InterruptedException {
        if (nodes.isEmpty() || Set.copyOf(nodes).size() != nodes.size()) {
            throw new IllegalArgumentException(
                    "expected one or more distinct node names: " + nodes);
        }
        requireEngine();
        String tools = toolsImage == null ? LocalImages.tools() : toolsImage;
        return DockerCluster.create(application, nodes, directory, images, tools);
    }

    /** Configures a {@link DockerBackend}. */
    public static final class Builder {
        private final String image;
        private @Nullable String previousImage;
        private @Nullable String toolsImage;
        private String dataDirectory = "/data";
        private Map<String, String> environment = Map.of();
        private boolean clockFaults;

        private Builder(String image) {
            this.image = requireName(image);
        }

        /** Sets the image that a rolling upgrade starts from. Default: none. */
        public Builder previousImage(String name) {
            previousImage = requireName(name);
            return this;
        }

        /**
         * Sets the mount point of each node's volume. Unless the image runs as root, it must
         * contain this directory, writable by its user. Default: {@code /data}.
         */
        public Builder dataDirectory(String path) {
            if (!path.startsWith("/")) {
                throw new IllegalArgumentException(
                        "the data directory must be an absolute path in the container: " + path);
            }
            dataDirectory = path;
            return this;
        }

        /** Sets variables for all nodes, such as {@code JAVA_TOOL_OPTIONS}. Default: none. */
        public Builder environment(Map<String, String> variables) {
            environment = Map.copyOf(variables);
            return this;
        }

        /**
         * Sets the image that injects faults. It needs bash, coreutils, grep and iptables; tc,
         * strace and libfaketime enable more faults. Default: an image of this machine's programs.
         */
        public Builder toolsImage(String name) {
            toolsImage = requireName(name);
            return this;
        }

        /**
         * Sets whether the nodes preload the tools image's libfaketime, which enables clock faults.
         * Their image must have a glibc at least as new as the tools image's. Default: false.
         */
        public Builder clockFaults(boolean enabled) {
            clockFaults = enabled;
            return this;
        }

        /** Returns the backend, without contacting the engine. */
        public DockerBackend build() {
            return new DockerBackend(this);
        }

        private static String requireName(String name) {
            if (name.isBlank()) {
                throw new IllegalArgumentException("an image name must not be blank");
            }
            return name;
        }
    }
}
