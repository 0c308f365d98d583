package dev.lockstep.raft.jackson;

import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.stream.Stream;

/**
 * Creates and changes values of {@link GeneratedTypes}. One seed has the same effect in both
 * releases, unless it may use what the second added. Values come from small ranges, so that keys
 * collide and collections repeat.
 */
final class GeneratedLogic {
    private final Random random;
    private final boolean usesAdded;
    private final boolean initial;

    /** The number of collections around the value being created. */
    private int depth;

    private GeneratedLogic(long seed, boolean usesAdded, boolean initial) {
        this.random = new Random(seed);
        this.usesAdded = usesAdded;
        this.initial = initial;
    }

    static Object initialState(Class<?> type, long seed) {
        return new GeneratedLogic(seed, false, true).create(type);
    }

    /** Changes one collection of the state, and returns the collection's answer. */
    static String apply(Object state, long command, boolean usesAdded) {
        return new GeneratedLogic(command, usesAdded, false).change(state, state.getClass());
    }

    /** Returns all that the logic can see, in the order in which it sees it. */
    static String describe(Object value, boolean withAdded) {
        if (value instanceof Optional<?> optional) {
            return describe(optional.orElse(null), withAdded);
        } else if (value instanceof Map<?, ?> map) {
            return describe(map.keySet(), withAdded) + describe(map.values(), withAdded);
        } else if (value instanceof Collection<?> items) {
            return items.stream().map(item -> describe(item, withAdded)).toList().toString();
        } else if (value instanceof Record) {
            return value.getClass().getSimpleName()
                    + describe(
                            fields(value.getClass(), withAdded).stream()
                                    .map(field -> get(field, value))
                                    .toList(),
                            withAdded);
        }
        return String.valueOf(value);
    }

    private static List<Field> fields(Class<?> record, boolean withAdded) {
        return Stream.of(record.getDeclaredFields())
                .filter(field -> withAdded || !field.getName().startsWith("added"))
                .sorted(Comparator.comparing(field -> field.getName().replace("_renamed", "")))
                .toList();
    }

    private static Object get(Field field, Object record) {
        try {
            field.setAccessible(true);
            return field.get(record);
        } catch (IllegalAccessException e) {
            throw new AssertionError(e);
        }
    }

    private static Type argument(Type type, int index) {
        return ((ParameterizedType) type).getActualTypeArguments()[index];
    }

    private <T> T pick(List<T> options) {
        return options.get(random.nextInt(options.size()));
    }

    @SuppressWarnings("unchecked") // the values are created from the declared types
    private String change(Object value, Type type) {
        if (value instanceof Optional<?> optional) {
            return change(optional.orElse(null), argument(type, 0));
        } else if (value instanceof Record) {
            List<Field> fields = fields(value.getClass(), usesAdded);
            Field field = fields.isEmpty() ? null : pick(fields);
            return field == null ? "" : change(get(field, value), field.getGenericType());
        } else if (!(value instanceof Map<?, ?> || value instanceof Collection<?>)) {
            return describe(value, usesAdded);
        }
        Object item = create(argument(type, 0));
        int action = random.nextInt(8);
        if (value instanceof Map<?, ?>) {
            Map<Object, Object> map = (Map<Object, Object>) value;
            return switch (action) {
                case 0, 1, 2 -> describe(map.put(item, create(argument(type, 1))), usesAdded);
                case 3 -> describe(map.remove(item), usesAdded);
                case 4 -> removeFirst(map.keySet());
                default -> map.containsKey(item) + changeItem(map.values(), argument(type, 1));
            };
        }
        Collection<Object> items = (Collection<Object>) value;
        if (action < 4) {
            return String.valueOf(items.add(item));
        } else if (action == 4) {
            return removeFirst(items);
        }
        return items instanceof Set<?>
                ? String.valueOf(items.remove(item))
                : changeItem(items, argument(type, 0));
    }

    private String changeItem(Collection<Object> items, Type type) {
        return items.isEmpty() ? "" : change(pick(new ArrayList<>(items)), type);
    }

    private String removeFirst(Collection<Object> items) {
        Iterator<Object> iterator = items.iterator();
        if (!iterator.hasNext()) {
            return "";
        }
        Object first = iterator.next();
        if (items instanceof CopyOnWriteArraySet<?>) {
            items.remove(first);
        } else {
            iterator.remove();
        }
        return describe(first, usesAdded);
    }

    private Object create(Type type) {
        if (type instanceof ParameterizedType generic) {
            return generic.getRawType().equals(Optional.class)
                    ? Optional.of(create(argument(type, 0)))
                    : collection(generic, random.nextInt(3), random.nextInt(3));
        }
        Class<?> plain = (Class<?>) type;
        if (plain.isRecord()) {
            return record(plain);
        } else if (plain.isEnum() || plain.isSealed()) {
            Object choice =
                    pick(
                            Stream.<Object>of(
                                            plain.isEnum()
                                                    ? plain.getEnumConstants()
                                                    : plain.getPermittedSubclasses())
                                    .filter(
                                            option ->
                                                    usesAdded
                                                            || !option.toString().contains("added"))
                                    .toList());
            return choice instanceof Class<?> subtype ? record(subtype) : choice;
        }
        int number = random.nextInt(4);
        return switch (plain.getSimpleName()) {
            case "int", "long" -> number;
            case "Long" -> number * 1000L;
            case "Double" -> List.of(0.0, -0.0, Double.NaN, 0.1).get(number);
            case "String" -> List.of("Aa", "BB", "aa", "").get(number);
            case "BigDecimal" -> BigDecimal.ONE.setScale(number);
            case "UUID" -> new UUID(1 - number, number);
            case "Instant" -> Instant.ofEpochMilli(number);
            default -> throw new AssertionError(plain);
        };
    }

    private Object record(Class<?> type) {
        Map<String, Object> values = new TreeMap<>();
        for (Field field : fields(type, true)) {
            boolean unused = field.getName().startsWith("added") && !usesAdded;
            values.put(field.getName(), unused ? empty(field) : create(field.getGenericType()));
        }
        try {
            Constructor<?> constructor = type.getDeclaredConstructors()[0];
            constructor.setAccessible(true);
            return constructor.newInstance(
                    Stream.of(type.getRecordComponents())
                            .map(RecordComponent::getName)
                            .map(values::get)
                            .toArray());
        } catch (ReflectiveOperationException e) {
            throw new LinkageError(e.getMessage(), e);
        }
    }

    /**
     * Returns the value of an added component before its first use. A restore knows the order of a
     * plain set or map only on a fixed path of the initial state; the manual requires a declared
     * order elsewhere.
     */
    private Object empty(Field field) {
        if (field.getType() == long.class) {
            return 0L;
        } else if (field.getType() == Optional.class) {
            return Optional.empty();
        } else if (field.getType() == List.class
                || field.getType() == LinkedHashSet.class
                || (initial && depth == 0)) {
            return collection(
                    (ParameterizedType) field.getGenericType(),
                    Math.floorMod(field.getName().hashCode(), 2),
                    0);
        }
        Shape keys =
                new JsonFormat<>((Class<?>) argument(field.getGenericType(), 0), Purpose.STATE)
                        .shape();
        return field.getType() == Set.class
                ? Order.CANONICAL.newSet(keys)
                : Order.CANONICAL.newMap(keys);
    }

    private Object collection(ParameterizedType type, int variant, int size) {
        Class<?> raw = (Class<?>) type.getRawType();
        Type key = argument(type, 0);
        boolean sorted =
                raw == SortedMap.class
                        || (variant == 0
                                && raw.isInterface()
                                && key instanceof Class<?> plain
                                && Comparable.class.isAssignableFrom(plain));
        depth++;
        try {
            if (Map.class.isAssignableFrom(raw)) {
                Map<Object, Object> map = sorted ? new TreeMap<>() : new LinkedHashMap<>();
                for (int i = 0; i < size; i++) {
                    map.put(create(key), create(argument(type, 1)));
                }
                return variant == 2 && raw == Map.class
                        ? (initial ? new HashMap<>(map) : Collections.synchronizedMap(map))
                        : map;
            }
            Collection<Object> items =
                    raw == List.class
                            ? new ArrayList<>()
                            : raw == Deque.class
                                    ? new ArrayDeque<>()
                                    : sorted ? new TreeSet<>() : new LinkedHashSet<>();
            for (int i = 0; i < size; i++) {
                items.add(create(key));
            }
            return variant == 2 && raw == Set.class ? new CopyOnWriteArraySet<>(items) : items;
        } finally {
            depth--;
        }
    }
}
