package dev.lockstep.raft.spring;

import java.sql.Blob;
import java.sql.Clob;
import java.util.IdentityHashMap;
import java.util.Objects;
import java.util.function.Supplier;
import org.hibernate.Hibernate;
import org.hibernate.bytecode.enhance.spi.LazyPropertyInitializer;
import org.hibernate.collection.spi.PersistentCollection;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.property.access.internal.PropertyAccessStrategyBackRefImpl;
import org.hibernate.type.BasicType;
import org.hibernate.type.CollectionType;
import org.hibernate.type.CompositeType;
import org.hibernate.type.EntityType;
import org.hibernate.type.Type;
import org.jspecify.annotations.Nullable;

/**
 * Merges a row into one entity. Each property has three values: the loaded one, the entity's and
 * the row's. If only the row's has changed, it replaces the others. If both have, that is a
 * conflict.
 */
final class RowMerge {
    private final SessionImplementor session;
    private final Object entity;
    private final boolean keepsOwnValues;
    private final Supplier<RuntimeException> conflict;

    RowMerge(
            SessionImplementor session,
            Object entity,
            boolean keepsOwnValues,
            Supplier<RuntimeException> conflict) {
        this.session = session;
        this.entity = entity;
        this.keepsOwnValues = keepsOwnValues;
        this.conflict = conflict;
    }

    @SuppressWarnings("ReferenceEquality")
    static boolean isSame(@Nullable Object one, @Nullable Object other) {
        return one == other;
    }

    /** Returns whether the entity has no unsaved change. */
    boolean isUnchanged(Type[] types, Object[] loaded, Object[] values) {
        for (int i = 0; i < types.length; i++) {
            if (isStored(types[i], values[i]) && !isUnchanged(types[i], loaded[i], values[i])) {
                return false;
            }
        }
        return true;
    }

    private boolean isUnchanged(Type type, @Nullable Object loaded, @Nullable Object value) {
        if (type instanceof CollectionType collection) {
            return isSame(loaded, value)
                    && !(value instanceof PersistentCollection<?> own
                            && elements(collection, own).isChanged());
        } else if (isEmbedded(type) && loaded != null && value != null) {
            CompositeType embedded = (CompositeType) type;
            return isUnchanged(
                    embedded.getSubtypes(),
                    embedded.getPropertyValues(loaded),
                    embedded.getPropertyValues(value));
        }
        return isEqual(type, loaded, value);
    }

    /** Updates the first two arrays, and returns whether anything has changed. */
    boolean merge(Type[] types, Object[] loaded, Object[] values, Object[] row) {
        boolean changed = false;
        for (int i = 0; i < types.length; i++) {
            if (isStored(types[i], values[i])) {
                changed |= merge(types[i], i, loaded, values, row[i]);
            }
        }
        return changed;
    }

    private boolean merge(
            Type type, int i, Object[] loaded, Object[] values, @Nullable Object row) {
        if (type instanceof CollectionType collection) {
            return loaded[i] instanceof PersistentCollection<?> own
                    && own.wasInitialized()
                    && !(keepsOwnValues && elements(collection, own).hasOnlyOwnValues())
                    && row instanceof PersistentCollection<?> stored
                    && elements(collection, own).merge(stored, !isSame(own, values[i]));
        } else if (isEmbedded(type) && loaded[i] != null && values[i] != null && row != null) {
            CompositeType embedded = (CompositeType) type;
            Object[] loadedParts = embedded.getPropertyValues(loaded[i]);
            Object[] parts = embedded.getPropertyValues(values[i]);
            boolean changed =
                    merge(
                            embedded.getSubtypes(),
                            loadedParts,
                            parts,
                            embedded.getPropertyValues(row));
            if (changed) {
                loaded[i] = embedded.replacePropertyValues(loaded[i], loadedParts, session);
                values[i] = embedded.replacePropertyValues(values[i], parts, session);
            }
            return changed;
        }
        // Bytecode enhancement has left a lazy attribute out, which the entity has loaded since.
        Object current =
                LazyPropertyInitializer.UNFETCHED_PROPERTY.equals(row) ? storedValue(i) : row;
        if (isEqual(type, loaded[i], current)) {
            return false;
        } else if (isUnchanged(type, loaded[i], values[i])) {
            values[i] = adopt(type, current);
            loaded[i] = type.deepCopy(values[i], session.getFactory());
            return true;
        } else if (type.isEntityType() && isEqual(type, values[i], current)) {
            loaded[i] = values[i]; // the other side of the association has saved the change
            return true;
        } else if (keepsOwnValues || isLob(current)) {
            return false;
        }
        throw conflict.get();
    }

    private @Nullable Object storedValue(int position) {
        var entry = session.getPersistenceContextInternal().getEntry(entity);
        return entry.getPersister().getDatabaseSnapshot(entry.getId(), session)[position];
    }

    private StaleElements elements(CollectionType type, PersistentCollection<?> own) {
        return new StaleElements(
                session.getFactory().getMappingMetamodel().getCollectionDescriptor(type.getRole()),
                type.getElementType(session.getFactory()),
                own,
                this);
    }

    RuntimeException conflict() {
        return conflict.get();
    }

    /** Returns a copy of another session's value, whose entities are those of this session. */
    @Nullable Object adopt(Type type, @Nullable Object value) {
        if (type instanceof BasicType<?>) {
            return type.deepCopy(value, session.getFactory());
        }
        Object own = type.replace(value, null, session, entity, new IdentityHashMap<>());
        if (Hibernate.isInitialized(value)) {
            Hibernate.initialize(own); // an eager association stays usable after the session
        }
        return own;
    }

    /**
     * Returns a hash that agrees with {@link #isEqual}. It leaves out mutable values, which may be
     * equal only as they are stored.
     */
    int hash(Type type, @Nullable Object value) {
        if (value == null) {
            return 0;
        } else if (type instanceof EntityType association) {
            // Hibernate's own hash of an entity fails if its ID has not been generated yet.
            Object id = session.getFactory().getPersistenceUnitUtil().getIdentifier(value);
            Type idType =
                    association
                            .getAssociatedEntityPersister(session.getFactory())
                            .getIdentifierType();
            return id == null ? 0 : idType.getHashCode(id, session.getFactory());
        } else if (isEmbedded(type)) {
            CompositeType embedded = (CompositeType) type;
            Type[] types = embedded.getSubtypes();
            Object[] parts = embedded.getPropertyValues(value);
            int hash = 0;
            for (int i = 0; i < types.length; i++) {
                hash = 31 * hash + hash(types[i], parts[i]);
            }
            return hash;
        }
        return type instanceof BasicType<?> && !type.isMutable()
                ? type.getHashCode(value, session.getFactory())
                : 0;
    }

    /**
     * Compares entities by their IDs, and converted values without {@code equals} as they are
     * stored.
     */
    boolean isEqual(Type type, @Nullable Object one, @Nullable Object other) {
        if (isEmbedded(type) && (one == null || other == null)) {
            return type.isEqual(one, other, session.getFactory()); // empty ones load as null
        } else if (one == null
                || other == null
                || isLob(one)
                || LazyPropertyInitializer.UNFETCHED_PROPERTY.equals(one)) {
            return isSame(one, other);
        }
        return type.isEqual(one, other, session.getFactory())
                || (type instanceof BasicType<?>
                        && type.isMutable()
                        && Objects.deepEquals(
                                type.disassemble(one, session, entity),
                                type.disassemble(other, session, entity)));
    }

    private static boolean isLob(@Nullable Object value) {
        return value instanceof Blob || value instanceof Clob;
    }

    private static boolean isEmbedded(Type type) {
        return type instanceof CompositeType && !type.isAnyType();
    }

    /**
     * Leaves out the properties that Hibernate adds for an ID class or a parent, and those not
     * loaded.
     */
    private boolean isStored(Type type, @Nullable Object value) {
        return !(isEmbedded(type) && isSame(value, entity))
                && !PropertyAccessStrategyBackRefImpl.UNKNOWN.equals(value)
                && !LazyPropertyInitializer.UNFETCHED_PROPERTY.equals(value);
    }
}
