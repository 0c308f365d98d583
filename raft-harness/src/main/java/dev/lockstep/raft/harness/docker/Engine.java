package dev.lockstep.raft.harness.docker;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.command.SyncDockerCmd;
import com.github.dockerjava.api.exception.DockerException;
import com.github.dockerjava.api.exception.NotFoundException;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import org.testcontainers.DockerClientFactory;
import org.testcontainers.utility.ResourceReaper;

/** Calls the Docker engine, and reports its unchecked failures as {@link IOException}. */
final class Engine {
    /** Marks every container, volume and network that the harness creates. */
    static final String LABEL = "dev.lockstep.harness";

    interface Request<T> {
        T send(DockerClient client) throws IOException;
    }

    private Engine() {}

    static DockerClient client() throws IOException {
        try {
            return DockerClientFactory.instance().client();
        } catch (RuntimeException e) {
            throw new IOException(
                    "no usable Docker engine; start one or use the process backend ("
                            + rootCause(e)
                            + ")",
                    e);
        }
    }

    static <T> T call(String action, Request<T> request) throws IOException {
        try {
            return request.send(client());
        } catch (RuntimeException e) {
            throw new IOException("cannot " + action + ": " + rootCause(e), e);
        }
    }

    /** Returns the labels with which Testcontainers removes a resource after this JVM exits. */
    @SuppressWarnings("deprecation") // there is no other access to the session's labels
    static Map<String, String> labels() {
        Map<String, String> labels = new HashMap<>(DockerClientFactory.DEFAULT_LABELS);
        labels.putAll(ResourceReaper.instance().getLabels());
        labels.put(LABEL, "true");
        return labels;
    }

    /**
     * Removes a resource. Retries, because Testcontainers' shutdown hook may be removing it or its
     * users at the same time.
     */
    static void remove(String what, Function<DockerClient, SyncDockerCmd<?>> command)
            throws IOException {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(15);
        while (true) {
            try {
                command.apply(client()).exec();
                return;
            } catch (NotFoundException alreadyRemoved) {
                return;
            } catch (RuntimeException e) {
                if (!(e instanceof DockerException) || System.nanoTime() - deadline > 0) {
                    throw new IOException("cannot remove " + what + ": " + rootCause(e), e);
                }
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(100));
            }
        }
    }

    private static String rootCause(Throwable failure) {
        Throwable cause = failure.getCause();
        return cause != null
                ? rootCause(cause)
                : Objects.toString(failure.getMessage(), failure.toString())
                        .strip()
                        .replace('\n', ' ');
    }
}
