package dev.lockstep.raft.testkit.memory;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.testkit.engine.SimulatedLoop;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Measures the payloads that a host really holds, by following the fields of the library's objects
 * and the tasks that wait in its loops. It does not enter the simulated disk, network or timers.
 */
final class ReachablePayloads {
    private static final ClassValue<List<Field>> FIELDS =
            new ClassValue<>() {
                @Override
                protected List<Field> computeValue(Class<?> type) {
                    return fieldsToFollow(type);
                }
            };

    private final Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());
    private final ArrayDeque<Reference> queue = new ArrayDeque<>();
    private final Map<String, Long> bytesByHolder = new TreeMap<>();

    /** An object, with the field through which it was first reached. */
    private record Reference(Object target, Field field, Reference from) {
        String path() {
            List<String> names = new ArrayList<>();
            for (Reference at = this; at.field != null && names.size() < 4; at = at.from) {
                names.add(
                        0, at.field.getDeclaringClass().getSimpleName() + "." + at.field.getName());
            }
            return String.join(" > ", names);
        }
    }

    ReachablePayloads(Object root) {
        add(root, null, null);
        while (!queue.isEmpty()) {
            visit(queue.remove());
        }
    }

    long bytes() {
        return bytesByHolder.values().stream().mapToLong(Long::longValue).sum();
    }

    private void visit(Reference reference) {
        Object object = reference.target();
        for (Object element : elements(object)) {
            add(element, reference.field(), reference.from());
        }
        for (Field field : FIELDS.get(object.getClass())) {
            Object value = read(field, object);
            if (object instanceof Payload && value instanceof byte[] array && seen.add(array)) {
                bytesByHolder.merge(reference.path(), (long) array.length, Long::sum);
            } else {
                add(value, field, reference);
            }
        }
    }

    private void add(Object object, Field field, Reference from) {
        if (object != null && !(object instanceof byte[]) && seen.add(object)) {
            queue.add(new Reference(object, field, from));
        }
    }

    private static Collection<?> elements(Object object) {
        if (object instanceof Object[] array) {
            return Arrays.asList(array);
        }
        if (object instanceof AtomicReference<?> reference) {
            return Collections.singleton(reference.get());
        }
        if (!object.getClass().getName().startsWith("java.")) {
            return List.of();
        }
        if (object instanceof Map<?, ?> map) {
            return map.values();
        }
        return object instanceof Collection<?> collection ? collection : List.of();
    }

    private static List<Field> fieldsToFollow(Class<?> type) {
        List<Field> fields = new ArrayList<>();
        for (Class<?> at = type; at != null; at = at.getSuperclass()) {
            boolean isLibrary =
                    at.getName().startsWith("dev.lockstep.") && !at.getName().contains(".testkit.");
            for (Field field : at.getDeclaredFields()) {
                boolean isTaskQueue =
                        at == SimulatedLoop.class && field.getType() == ArrayDeque.class;
                if ((isLibrary || isTaskQueue)
                        && !field.getType().isPrimitive()
                        && !Modifier.isStatic(field.getModifiers())) {
                    field.setAccessible(true);
                    fields.add(field);
                }
            }
        }
        return fields;
    }

    private static Object read(Field field, Object object) {
        try {
            return field.get(object);
        } catch (IllegalAccessException e) {
            throw new LinkageError("cannot read " + field, e);
        }
    }

    /** Names the holders of the most bytes. */
    @Override
    public String toString() {
        return bytesByHolder.entrySet().stream()
                .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
                .limit(4)
                .toList()
                .toString();
    }
}
