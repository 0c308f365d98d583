package dev.lockstep.raft.spring;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.node.RaftGroup;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;
import org.springframework.util.ResourceUtils;

/** Places the stores of durable state machines, and checks those of a temporary node. */
final class Stores implements StoreDirectories {
    private static final String KEY = "lockstep.stores.directory";

    /** A store's {@code open} may itself wait for the application to start. */
    private static final long OPEN_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final Path root;

    /**
     * Defaults to a place inside the data directory, which a host ignores. A place beside it might
     * not be on the persistent volume.
     */
    Stores(Environment environment, Path dataDirectory) {
        Path data = dataDirectory.toAbsolutePath().normalize();
        String text =
                EnvironmentSettings.isTemporary(environment)
                        ? null
                        : Binder.get(environment).bind(KEY, String.class).orElse(null);
        root =
                text == null
                        ? data.resolve("stores")
                        : parse(environment.resolveRequiredPlaceholders(text).strip());
        if (data.startsWith(root)) {
            throw new IllegalArgumentException(
                    KEY
                            + " ("
                            + root
                            + ") must not be or contain lockstep.storage.directory, because a"
                            + " group's name could clash with the host's files");
        }
    }

    private static Path parse(String text) {
        if (text.isEmpty()) {
            throw new IllegalArgumentException(
                    KEY
                            + " is empty, perhaps because a variable is not set. Name a directory, or remove the key");
        }
        try {
            Path path =
                    ResourceUtils.isUrl(text)
                            ? ResourceUtils.getFile(URI.create(text.replace(" ", "%20"))).toPath()
                            : Path.of(text);
            return path.toAbsolutePath().normalize();
        } catch (IOException e) {
            throw new IllegalArgumentException(
                    KEY + " must be a path or a file: location: " + text, e);
        }
    }

    @Override
    public Path of(String group) {
        String name = GroupId.of(group).name();
        if (name.equals(".") || name.equals("..")) {
            throw new IllegalArgumentException("the group '" + name + "' cannot name a directory");
        }
        return root.resolve(name);
    }

    /**
     * Fails if a temporary node cannot open a store. Its log is always new, so it refuses a store
     * that an earlier test or the real application has used.
     */
    static void checkTemporary(List<RaftGroup> durable) {
        long deadlineNanos = System.nanoTime() + OPEN_TIMEOUT_NANOS;
        for (RaftGroup group : durable) {
            try {
                group.awaitLeader().get(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
            } catch (ExecutionException e) {
                Fault fault = group.status().fault();
                throw new IllegalStateException(
                        "lockstep.temporary is true, so the state machine bean '"
                                + group.id()
                                + "' needs a new store in each application context, but its store did not open."
                                + " Instead of a fixed path, inject StoreDirectories and use of(\""
                                + group.id()
                                + "\"). The cause: "
                                + (fault == null ? e.getCause() : fault),
                        e.getCause());
            } catch (TimeoutException e) {
                // The group reports a later failure through its health.
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return;
            }
        }
    }
}
