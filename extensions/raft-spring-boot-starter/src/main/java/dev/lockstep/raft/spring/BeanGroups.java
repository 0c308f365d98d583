package dev.lockstep.raft.spring;

import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.node.RaftHost;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.HashSet;
import java.util.Set;
import java.util.TreeSet;

/**
 * Refuses a start that abandons the group of one bean and creates another, as a renamed bean does.
 *
 * <p>The file {@code bean-groups} in the data directory has the groups that the starter opened at
 * its last start, one per line. Groups that the application opens itself, and those that it has
 * retired earlier, are not among them.
 */
final class BeanGroups {
    private static final String SHARD_SUFFIX = "-(\\d+-of-\\d+|directory)$";

    private final Path file;
    private final Set<String> retired;
    private final String coordination;

    BeanGroups(Path directory, EnvironmentSettings settings) {
        file = directory.resolve("bean-groups");
        retired = settings.retiredGroups();
        coordination = settings.coordinationGroup();
    }

    /** Checks and records the state machine beans of a host that has opened no group yet. */
    void check(RaftHost host, Set<String> beans) throws IOException {
        Set<String> stored = new HashSet<>();
        host.unopened().forEach(replica -> stored.add(replica.group().name()));
        Set<String> current = new TreeSet<>(beans);
        current.add(coordination);

        boolean isRecorded = Files.exists(file);
        Set<String> last = new TreeSet<>(isRecorded ? Files.readAllLines(file) : stored);
        Set<String> created =
                new TreeSet<>(
                        isRecorded || !coordination.equals(Coordination.DEFAULT_GROUP)
                                ? current
                                : beans);
        created.removeIf(name -> stored.contains(name) || last.contains(name));
        Set<String> abandoned = new TreeSet<>(last);
        abandoned.removeIf(
                name ->
                        current.contains(name)
                                || retired.contains(name)
                                || !stored.contains(name)
                                || stored.contains(
                                        name.replaceFirst(SHARD_SUFFIX, "") + "-directory"));
        if (!created.isEmpty() && !abandoned.isEmpty()) {
            throw new IllegalStateException(
                    "the groups "
                            + created
                            + " would start empty, and no bean opens the stored groups "
                            + abandoned
                            + ". Nothing was changed. If you have renamed a bean, give it its old"
                            + " name, as in @Bean(\""
                            + abandoned.iterator().next()
                            + "\"). If those groups are retired, or your own code opens them, set"
                            + " lockstep.retired-groups="
                            + String.join(",", abandoned));
        }
        if (!isRecorded || !last.equals(current)) {
            Path next = file.resolveSibling("bean-groups.tmp");
            Files.write(
                    next,
                    current,
                    StandardOpenOption.CREATE,
                    StandardOpenOption.TRUNCATE_EXISTING,
                    StandardOpenOption.SYNC);
            Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
        }
    }
}
