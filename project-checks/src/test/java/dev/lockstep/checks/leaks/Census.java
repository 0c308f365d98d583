package dev.lockstep.checks.leaks;

import static java.lang.invoke.MethodType.methodType;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.lang.ref.Reference;
import java.lang.ref.SoftReference;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.security.Provider;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;

/**
 * Counts the objects that are reachable from some roots and from the library's static fields, by
 * class. It needs no garbage collection, and so sees no garbage.
 */
final class Census {
    private static final MethodHandle READ_JDK_FIELD = jdkFieldReader();

    private static final ClassValue<List<Link>> LINKS =
            new ClassValue<>() {
                @Override
                protected List<Link> computeValue(Class<?> type) {
                    return linksOf(type);
                }
            };

    /** A field that holds a reference. */
    private record Link(Field field, String name, boolean accessible) {
        Object read(Object owner) {
            try {
                return accessible
                        ? field.get(owner)
                        : (Object) READ_JDK_FIELD.invokeExact(owner, field);
            } catch (Throwable e) {
                throw new AssertionError("cannot read " + field, e);
            }
        }
    }

    /** An object, and how it was reached. The link is null for a root or an array element. */
    private record Found(Object object, Found holder, Link link) {}

    private final IdentityHashMap<Object, Found> found = new IdentityHashMap<>(1 << 16);
    private final Queue<Found> unvisited = new ArrayDeque<>();
    private final Map<Class<?>, List<Found>> instances = new HashMap<>();

    /** Takes a census that does not follow the fields named as {@code Class.field}. */
    Census(Collection<?> roots, Set<String> skippedFields) {
        roots.forEach(root -> add(new Found(root, null, null)));
        while (!unvisited.isEmpty()) {
            Found next = unvisited.remove();
            if (next.object instanceof Object[] elements) {
                for (Object element : elements) {
                    follow(element, next, null);
                }
            } else if (next.object instanceof SoftReference<?> soft) {
                follow(soft.get(), next, null);
            }
            for (Link link : LINKS.get(next.object.getClass())) {
                if (!skippedFields.contains(link.name)) {
                    follow(link.read(next.object), next, link);
                }
            }
        }
    }

    private void follow(Object object, Found holder, Link link) {
        if (object != null
                && !(object instanceof Class
                        || object instanceof ClassLoader
                        || object instanceof Enum
                        || object instanceof Module
                        || object instanceof MethodHandle
                        || object instanceof VarHandle
                        || object instanceof Logger
                        || object instanceof Provider
                        || object instanceof Thread
                        || object instanceof ThreadGroup)) {
            add(new Found(object, holder, link));
        }
    }

    private void add(Found next) {
        if (found.putIfAbsent(next.object, next) == null) {
            unvisited.add(next);
            instances.computeIfAbsent(next.object.getClass(), type -> new ArrayList<>()).add(next);
        }
    }

    /** Returns the number of instances of each class. */
    Map<Class<?>, Integer> counts() {
        Map<Class<?>, Integer> counts = new HashMap<>();
        instances.forEach((type, all) -> counts.put(type, all.size()));
        return counts;
    }

    boolean contains(Object object) {
        return found.containsKey(object);
    }

    /** Returns the most common chain of fields that leads to a class's other instances. */
    String pathTo(Class<?> type, Predicate<Object> ignored) {
        Map<String, Integer> paths = new HashMap<>();
        List<Found> all =
                instances.get(type).stream().filter(each -> !ignored.test(each.object)).toList();
        for (int i = 0; i < all.size(); i += 1 + all.size() / 500) {
            paths.merge(pathTo(all.get(i)), 1, Integer::sum);
        }
        return paths.entrySet().stream().max(Map.Entry.comparingByValue()).orElseThrow().getKey();
    }

    private static String pathTo(Found last) {
        return Stream.iterate(last, step -> step.holder != null, Found::holder)
                .filter(
                        step ->
                                step.link != null
                                        && (step.link.accessible || step.holder.holder == null))
                .map(step -> step.link.name.replaceAll("\\$\\$Lambda.*", " lambda"))
                .distinct()
                .collect(Collectors.joining(" < "));
    }

    private static List<Link> linksOf(Class<?> type) {
        List<Link> links = new ArrayList<>();
        for (Class<?> each = type;
                each != null && each != Reference.class;
                each = each.getSuperclass()) {
            boolean library = each.getName().startsWith("dev.lockstep.raft.");
            for (Field field : each.getDeclaredFields()) {
                boolean accessible = field.trySetAccessible();
                if (!field.getType().isPrimitive()
                        && (library || !Modifier.isStatic(field.getModifiers()))
                        && (accessible || !(each.isHidden() || each.isRecord()))) {
                    links.add(
                            new Link(
                                    field,
                                    each.getSimpleName() + "." + field.getName(),
                                    accessible));
                }
            }
        }
        return links;
    }

    /** Uses {@code Unsafe}, because the fields of the JDK are closed to reflection. */
    private static MethodHandle jdkFieldReader() {
        try {
            Class<?> type = Class.forName("sun.misc.Unsafe");
            Field instance = type.getDeclaredField("theUnsafe");
            instance.setAccessible(true);
            Object unsafe = instance.get(null);
            MethodHandles.Lookup lookup = MethodHandles.lookup();
            return MethodHandles.filterArguments(
                    lookup.bind(
                            unsafe,
                            "getObject",
                            methodType(Object.class, Object.class, long.class)),
                    1,
                    lookup.bind(unsafe, "objectFieldOffset", methodType(long.class, Field.class)));
        } catch (ReflectiveOperationException e) {
            throw new LinkageError(e.getMessage(), e);
        }
    }
}
