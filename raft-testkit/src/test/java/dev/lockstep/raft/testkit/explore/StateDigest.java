package dev.lockstep.raft.testkit.explore;

import dev.lockstep.raft.core.RaftCore;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Computes a 64-bit digest of a core's state by reflection, so that new fields are included
 * automatically. It omits only:
 *
 * <ul>
 *   <li>the options, which never change, and the random generator, which only affects timeouts
 *       here;
 *   <li>absolute time: a field whose name ends in {@code Nanos} counts by its distance from the
 *       core's current time. Distances of an election timeout or more are treated as equal, which
 *       also hides a random timeout until it is near;
 *   <li>unused array elements and derived sums.
 * </ul>
 *
 * <p>Sets and maps are digested regardless of order. An unknown class, including a lambda, causes
 * an exception rather than being skipped. Not thread-safe.
 */
final class StateDigest {
    private static final String OURS = "dev.lockstep.raft.";
    private static final String CORE = RaftCore.class.getPackageName() + ".";
    private static final long NOTHING = 0x6e756c6cL;

    /** Partly used arrays, and the fields that hold their used length. */
    private static final Map<String, String> USED =
            Map.of("LogView.runIndex", "runs", "LogView.runTerm", "runs");

    /** Derived from the cached entries, but offset by entries that were evicted. */
    private static final Set<String> DERIVED = Set.of("LogView.bytesUpTo");

    private static final Set<Class<?>> LEFT_OUT = Set.of(RaftOptions.class, SplittableRandom.class);

    private final Map<Class<?>, Shape> shapes = new HashMap<>();

    /** The core's components in visiting order. Each is digested once, however many refer to it. */
    private final IdentityHashMap<Object, Integer> visited = new IdentityHashMap<>();

    private final long farNanos;
    private long now;

    /**
     * Creates a digest function.
     *
     * @param farNanos the distance from which all times are treated as equal
     */
    StateDigest(long farNanos) {
        this.farNanos = farNanos;
    }

    /** An instance field and, for a partly used array, the field with its used length. */
    private record Slot(Field field, long salt, boolean isTime, @Nullable Field used) {}

    private record Shape(long salt, boolean isComponent, List<Slot> slots) {}

    /** Returns the digest of a core and of related state outside it. */
    long of(RaftCore core, Object... rest) {
        now = core.nowNanos();
        visited.clear();
        long digest = fields(core, shapeOf(RaftCore.class));
        for (Object one : rest) {
            digest = mix(digest, of(one));
        }
        return digest;
    }

    static long mix(long digest, long value) {
        long h = (digest ^ value) * 0x9e3779b97f4a7c15L;
        h = (h ^ (h >>> 32)) * 0xd6e8feb86659fd93L;
        return h ^ (h >>> 29);
    }

    private long of(@Nullable Object value) {
        if (value == null) {
            return NOTHING;
        } else if (value instanceof Number number) {
            return mix(1, number.longValue());
        } else if (value instanceof Boolean flag) {
            return flag ? 3 : 2;
        } else if (value instanceof Enum<?> constant) {
            return mix(4, text(constant.name()));
        } else if (value instanceof String text) {
            return text(text);
        } else if (value instanceof OptionalLong optional) {
            return text(optional.toString());
        } else if (value instanceof UUID uuid) {
            return mix(uuid.getMostSignificantBits(), uuid.getLeastSignificantBits());
        } else if (value instanceof Payload payload) {
            return payload(payload);
        } else if (value instanceof Map<?, ?> map) {
            long sum = 5;
            for (Map.Entry<?, ?> entry : map.entrySet()) {
                sum += mix(of(entry.getKey()), of(entry.getValue()));
            }
            return sum;
        } else if (value instanceof Set<?> set) {
            long sum = 6;
            for (Object one : set) {
                sum += mix(7, of(one));
            }
            return sum;
        } else if (value instanceof List<?> || value instanceof ArrayDeque<?>) {
            long digest = 8;
            for (Object one : (Iterable<?>) value) {
                digest = mix(digest, of(one));
            }
            return digest;
        } else if (value.getClass().isArray()) {
            return array(value, Array.getLength(value));
        } else if (LEFT_OUT.contains(value.getClass())) {
            return 9;
        } else if (value.getClass().getName().startsWith(OURS) && !value.getClass().isHidden()) {
            return fields(value, shapeOf(value.getClass()));
        }
        throw new IllegalStateException(
                "StateDigest does not support "
                        + value.getClass().getName()
                        + "; add a case for it");
    }

    private long fields(Object owner, Shape shape) {
        if (shape.isComponent) {
            Integer earlier = visited.putIfAbsent(owner, visited.size());
            if (earlier != null) {
                return earlier;
            }
        }
        long digest = shape.salt;
        for (Slot slot : shape.slots) {
            digest = mix(digest, slot.salt + slot(owner, slot));
        }
        return digest;
    }

    private long slot(Object owner, Slot slot) {
        Class<?> type = slot.field.getType();
        if (type == long.class) {
            long value = longOf(slot.field, owner);
            return slot.isTime ? distance(value) : value;
        } else if (type == int.class || type == short.class || type == byte.class) {
            return longOf(slot.field, owner);
        }
        Object value = valueOf(slot.field, owner);
        if (slot.used != null && value != null) {
            return array(value, (int) longOf(slot.used, owner));
        }
        return of(value);
    }

    /** Returns the distance from now, clamped to {@code farNanos} in both directions. */
    private long distance(long nanos) {
        if (nanos >= now) {
            return nanos - now >= farNanos || nanos - now < 0 ? farNanos : nanos - now;
        }
        return now - nanos >= farNanos || now - nanos < 0 ? -farNanos : nanos - now;
    }

    private long array(Object array, int length) {
        long digest = 10;
        for (int i = 0; i < length; i++) {
            if (array instanceof long[] longs) {
                digest = mix(digest, longs[i]);
            } else {
                Object one = Array.get(array, i);
                if (one != null) {
                    digest = mix(digest, mix(i, of(one)));
                }
            }
        }
        return digest;
    }

    private static long text(String text) {
        long digest = 11;
        for (int i = 0; i < text.length(); i++) {
            digest = mix(digest, text.charAt(i));
        }
        return digest;
    }

    private static long payload(Payload payload) {
        long digest = 12;
        for (int i = 0; i < payload.size(); i++) {
            digest = mix(digest, payload.byteAt(i));
        }
        return digest;
    }

    private Shape shapeOf(Class<?> type) {
        Shape known = shapes.get(type);
        if (known == null) {
            known = read(type);
            shapes.put(type, known);
        }
        return known;
    }

    private static Shape read(Class<?> type) {
        List<Slot> slots = new ArrayList<>();
        for (Class<?> at = type; at != null && at != Object.class && at != Record.class; ) {
            for (Field field : at.getDeclaredFields()) {
                String name = at.getSimpleName() + "." + field.getName();
                if (!Modifier.isStatic(field.getModifiers()) && !DERIVED.contains(name)) {
                    slots.add(slotOf(at, field));
                }
            }
            at = at.getSuperclass();
        }
        // Reflection guarantees no order, and every machine must count the same states.
        slots.sort(Comparator.comparing(slot -> slot.field.getName()));
        // Values count by content, so that it does not matter whether equal ones are shared.
        boolean isComponent = type.getName().startsWith(CORE) && !type.isRecord();
        return new Shape(text(type.getName()), isComponent, slots);
    }

    private static Slot slotOf(Class<?> owner, Field field) {
        field.setAccessible(true);
        String name = field.getName();
        boolean isTime = name.endsWith("Nanos") && field.getType() == long.class;
        String used = USED.get(owner.getSimpleName() + "." + name);
        try {
            Field count = used == null ? null : owner.getDeclaredField(used);
            if (count != null) {
                count.setAccessible(true);
            }
            return new Slot(field, text(name), isTime, count);
        } catch (NoSuchFieldException e) {
            throw new IllegalStateException(owner + " has no field " + used, e);
        }
    }

    private static long longOf(Field field, Object owner) {
        try {
            return field.getLong(owner);
        } catch (IllegalAccessException e) {
            throw new IllegalStateException("cannot access " + field, e);
        }
    }

    private static @Nullable Object valueOf(Field field, Object owner) {
        try {
            return field.get(owner);
        } catch (IllegalAccessException e) {
            throw new IllegalStateException("cannot access " + field, e);
        }
    }
}
