package dev.lockstep.raft.testkit.upgrade;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.spi.CommandSchema;
import dev.lockstep.raft.spi.StateMachine;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Finds a command of the previous release that a rolling deploy has never applied. */
final class ChangedCommands {
    private ChangedCommands() {}

    /** Requires an accepted sample for each type whose other samples fill a new component. */
    static void requireOldForms(
            StateMachine previous,
            StateMachine next,
            Codec<?> codec,
            List<Payload> samples,
            Set<Payload> refused) {
        CommandSchema older = previous.commandSchema();
        CommandSchema newer = next.commandSchema();
        CommandSchema.Check check =
                older == null || newer == null ? null : newer.checkFor(older.description());
        if (check == null) {
            return;
        }
        Set<Class<?>> applied = new HashSet<>();
        samples.stream()
                .filter(sample -> !refused.contains(sample))
                .forEach(sample -> applied.add(codec.decode(sample).getClass()));
        for (Payload sample : samples) {
            String part = refused.contains(sample) ? check.unsupportedPart(sample) : null;
            Class<?> type = codec.decode(sample).getClass();
            if (part != null && part.startsWith("the component") && !applied.contains(type)) {
                throw new AssertionError(
                        "the previous release refuses "
                                + part
                                + ", so no "
                                + type.getSimpleName()
                                + " was applied, although its log can hold such commands. Add a"
                                + " sample that leaves the new components at their defaults. If the"
                                + " constructor fills a component, every such command is held back"
                                + " during the deploy: declare that default with @DefaultsTo instead."
                                + " If the component was renamed, keep its stored name with @JsonProperty");
            }
        }
    }
}
