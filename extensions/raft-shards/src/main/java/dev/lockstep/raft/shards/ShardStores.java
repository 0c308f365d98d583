package dev.lockstep.raft.shards;

import dev.lockstep.raft.spi.Directories;
import dev.lockstep.raft.spi.StateMachine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Creates state machines, and deletes their files. A marker file makes a deletion that a crash has
 * interrupted distinguishable from a store whose log was lost, which may be the last copy.
 */
final class ShardStores {
    private static final String MARKER = ".removed";

    private final @Nullable Path root;
    private final Factory factory;

    /** Creates the state machine of a group. */
    interface Factory {
        StateMachine create(String group) throws IOException;
    }

    /** Takes the parent of the groups' directories, or null if the machines have no files. */
    ShardStores(@Nullable Path root, Factory factory) {
        this.root = root;
        this.factory = factory;
    }

    StateMachine create(String group) throws IOException {
        return Objects.requireNonNull(factory.create(group), "the factory returned null");
    }

    /** Returns the names of the groups that have a directory or a marker. */
    Set<String> list() throws IOException {
        Set<String> groups = new TreeSet<>();
        if (root != null && Files.exists(root)) {
            for (Path entry : Directories.list(root)) {
                String name = entry.getFileName().toString();
                groups.add(
                        name.endsWith(MARKER)
                                ? name.substring(0, name.length() - MARKER.length())
                                : name);
            }
        }
        return groups;
    }

    /** Records durably that the group's files are to be deleted once its log is gone. */
    void mark(String group) throws IOException {
        if (root != null && Files.exists(root)) {
            Files.write(root.resolve(group + MARKER), new byte[0]);
            Directories.sync(root);
        }
    }

    boolean exists(String group) {
        return root != null && Files.exists(root.resolve(group));
    }

    boolean isMarked(String group) {
        return root != null && Files.exists(root.resolve(group + MARKER));
    }

    void unmark(String group) throws IOException {
        if (root != null && Files.deleteIfExists(root.resolve(group + MARKER))) {
            Directories.sync(root);
        }
    }

    void delete(String group) throws IOException {
        if (root != null && Files.exists(root.resolve(group), LinkOption.NOFOLLOW_LINKS)) {
            try (Stream<Path> files = Files.walk(root.resolve(group))) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            }
            Directories.sync(root);
        }
        unmark(group);
    }
}
