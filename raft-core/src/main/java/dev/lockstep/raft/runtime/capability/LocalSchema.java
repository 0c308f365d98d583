package dev.lockstep.raft.runtime.capability;

import dev.lockstep.raft.model.Payload;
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
    private final String id;
    private final Map<String, Optional<Check>> checks = new ConcurrentHashMap<>();
    private final Map<String, Boolean> related = new ConcurrentHashMap<>();

    LocalSchema(CommandSchema schema, String id) {
        this.schema = schema;
        this.id = id;
    }

    /** Returns the {@link SchemaId}. */
    String id() {
        return id;
    }

    void decode(Payload command) {
        schema.decode(command);
    }

    boolean isRelated(String other) {
        if (related.size() > MAX_CACHED) {
            related.clear();
        }
        try {
            return other.equals(id)
                    || related.computeIfAbsent(SchemaId.description(other), schema::isRelated);
        } catch (RuntimeException e) {
            return false; // as for a description of unknown format
        }
    }

    /** Returns the checks for the descriptions that this schema understands. */
    List<Check> checksFor(List<String> ids) {
        if (checks.size() > MAX_CACHED) {
            checks.clear();
        }
        List<Check> found = new ArrayList<>();
        for (String other : ids) {
            checks.computeIfAbsent(SchemaId.description(other), this::create).ifPresent(found::add);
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
