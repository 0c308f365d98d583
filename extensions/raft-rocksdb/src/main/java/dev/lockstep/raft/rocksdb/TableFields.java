package dev.lockstep.raft.rocksdb;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Finds the tables in the fields that a state machine's code can name without a qualifier. */
final class TableFields {
    private final Set<Table<?, ?>> tables = new LinkedHashSet<>();
    private final Set<Class<?>> visited = new HashSet<>();

    private TableFields() {}

    static List<Table<?, ?>> of(Object machine) {
        TableFields fields = new TableFields();
        fields.addInstance(machine);
        return List.copyOf(fields.tables);
    }

    private void addInstance(Object instance) {
        addStatic(instance.getClass());
        for (Class<?> type = instance.getClass(); type != null; type = type.getSuperclass()) {
            for (Field field : fieldsOf(type)) {
                if (field.getType() == Table.class) {
                    add(read(field, instance));
                } else if (field.isSynthetic() && field.getName().startsWith("this$")) {
                    Object outer = read(field, instance);
                    if (outer != null) {
                        addInstance(outer);
                    }
                }
            }
        }
    }

    private void addStatic(@Nullable Class<?> type) {
        if (type == null || !visited.add(type)) {
            return;
        }
        for (Field field : fieldsOf(type)) {
            if (field.getType() == Table.class && Modifier.isStatic(field.getModifiers())) {
                add(read(field, null));
            }
        }
        addStatic(type.getSuperclass());
        for (Class<?> implemented : type.getInterfaces()) {
            addStatic(implemented);
        }
        try {
            addStatic(type.getEnclosingClass());
        } catch (LinkageError ignored) {
            // The class was packaged without the one that encloses it.
        }
    }

    private void add(@Nullable Object value) {
        if (value instanceof Table<?, ?> table && !table.isRaw()) {
            tables.add(table);
        }
    }

    private static Field[] fieldsOf(Class<?> type) {
        try {
            return type.getDeclaredFields();
        } catch (LinkageError | SecurityException inaccessible) {
            return new Field[0];
        }
    }

    private static @Nullable Object read(Field field, @Nullable Object instance) {
        try {
            return field.trySetAccessible() ? field.get(instance) : null;
        } catch (IllegalAccessException | LinkageError | SecurityException inaccessible) {
            return null;
        }
    }
}
