package dev.lockstep.raft.testkit.upgrade;

import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.runtime.plugin.Wrappers;
import dev.lockstep.raft.spi.CheckpointStateMachine;
import dev.lockstep.raft.spi.DescribedFormat;
import dev.lockstep.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** The state machine and codecs that describe their stored types, by their names in a recording. */
final class Formats {
    private static final String MACHINE = "machine";

    private final Map<String, DescribedFormat> formats = new TreeMap<>();

    Formats(StateMachine machine, Codecs<?, ?, ?> codecs) {
        StateMachine described = Wrappers.layer(machine, DescribedFormat.class);
        Map.of(MACHINE, described, "commands", codecs.commands(), "results", codecs.results())
                .forEach(
                        (name, part) -> {
                            if (part instanceof DescribedFormat format) {
                                formats.put(name, format);
                            }
                        });
    }

    Map<String, String> descriptions() {
        Map<String, String> descriptions = new TreeMap<>();
        formats.forEach((name, format) -> descriptions.put(name, format.formatDescription()));
        return descriptions;
    }

    /** Returns the description that covers the results, which is empty if there is none. */
    static String ofResults(Map<String, String> descriptions) {
        return descriptions.getOrDefault("results", descriptions.getOrDefault(MACHINE, ""));
    }

    /**
     * Throws an {@link AssertionError} that lists the changes since the recorded descriptions.
     *
     * @param changeAllowed whether the user has accepted a changed format. That does not extend to
     *     omitted values, which no sample shows, unless the state machine converts its snapshots
     */
    void requireCompatible(Map<String, String> recorded, boolean changeAllowed) {
        Set<String> messages = new LinkedHashSet<>();
        formats.forEach(
                (name, format) -> {
                    String description = recorded.get(name);
                    if (description == null
                            || (changeAllowed
                                    && name.equals(MACHINE)
                                    && overridesRestore(format))) {
                        return;
                    }
                    Replica.call(
                                    "reading the recorded format",
                                    () -> format.formatChangesSince(description))
                            .stream()
                            .filter(change -> !changeAllowed || change.affectsOmittedValues())
                            .forEach(change -> messages.add(change.message()));
                });
        if (!messages.isEmpty()) {
            throw new AssertionError(
                    "the samples load, but other data of that release would not load unchanged:\n  "
                            + String.join("\n  ", messages));
        }
    }

    /** Returns whether snapshots are read by other code than the class that describes them. */
    private static boolean overridesRestore(DescribedFormat machine) {
        if (machine instanceof CheckpointStateMachine) {
            return false; // it restores files, and converts no row
        }
        Class<?> type = machine.getClass();
        return Replica.call(
                "inspecting " + type.getName(),
                () ->
                        type.getMethod("restore", DataInputStream.class).getDeclaringClass()
                                != type.getMethod("formatDescription").getDeclaringClass());
    }
}
