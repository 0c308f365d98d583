package dev.lockstep.raft.runtime.capability;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.runtime.turn.CoreLoop;
import dev.lockstep.raft.spi.CommandSchema;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** Advertises the {@link OwnSchemas} as groups are opened and removed. Thread-safe. */
public final class SchemaAdvertiser {
    private final AttributeExchange attributes;
    private final CoreLoop first;
    private final OwnSchemas own;
    private final AtomicBoolean scheduled = new AtomicBoolean();

    public SchemaAdvertiser(AttributeExchange attributes, CoreLoop first, List<GroupId> stored) {
        this.attributes = attributes;
        this.first = first;
        this.own =
                new OwnSchemas(
                        AdvertisedSchemas.parse(attributes.capabilities().own().schemas()),
                        stored.stream().map(GroupId::key).toList());
    }

    /** Advertises a group's schema, and returns the check for its commands if it has one. */
    public @Nullable MemberSchemas opened(
            GroupId group, @Nullable CommandSchema schema, String description, long codeHash) {
        if (schema == null || description.isEmpty()) {
            if (own.openedWithoutSchema(group.key())) {
                changed();
            }
            return null;
        }
        LocalSchema local = own.opened(group.key(), schema, SchemaId.of(description, codeHash));
        changed();
        return new MemberSchemas(group.key(), local, own, attributes.capabilities());
    }

    /** Advertises only a group's own schema, because its replica has passed its comparison. */
    public void passed(GroupId group) {
        if (own.passed(group.key())) {
            changed();
        }
    }

    public void removed(GroupId group) {
        if (own.removed(group.key())) {
            changed();
        }
    }

    private void changed() {
        if (scheduled.compareAndSet(false, true)) {
            first.post(
                    () -> {
                        scheduled.set(false);
                        attributes.advertiseSchemas(own.text());
                    });
        }
    }
}
