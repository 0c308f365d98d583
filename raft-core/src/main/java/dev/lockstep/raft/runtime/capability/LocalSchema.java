package dev.lockstep.raft.runtime.capability;

import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.spi.CommandSchema;
import dev.lockstep.raft.spi.CommandSchema.Check;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;

/** A command schema and its checks, which all of a host's groups of that schema share. */
final class LocalSchema {
    private static final Logger LOG = Loggers.of(LocalSchema.class);

    /** Bounds the cache on a host that outlives many releases of the others. */
    private static final int MAX_CACHED = 64;

    private final CommandSchema schema;
    private final String description;
    private final Map<String, Optional<Check>> checks = new ConcurrentHashMap<>();
    private final Map<String, Boolean> related = new ConcurrentHashMap<>();

    LocalSchema(CommandSchema schema, String description) {
        this.schema = schema;
        this.description = description;
    }

    String description() {
        return description;
    }

    boolean isRelated(String other) {
        if (related.size() > MAX_CACHED) {
            related.clear();
        }
        try {
            return other.equals(description) || related.computeIfAbsent(other, schema::isRelated);
        } catch (RuntimeException e) {
            return false; // as for a description of unknown format
        }
    }

    /** Returns the checks for the descriptions that this schema understands. */
    List<Check> checksFor(List<String> descriptions) {
        if (checks.size() > MAX_CACHED) {
            checks.clear();
        }
        List<Check> found = new ArrayList<>();
        for (String other : descriptions) {
            checks.computeIfAbsent(other, this::create).ifPresent(found::add);
        }
        return found;
    }

    private Optional<Check> create(String other) {
        try {
            return Optional.ofNullable(schema.checkFor(other));
        } catch (RuntimeException e) {
            LOG.warn(
                    "Could not read a member's command schema, so no command is held back for it."
                            + " Propose new kinds of command only once all members are upgraded",
                    e);
            return Optional.empty();
        }
    }
}
