package dev.lockstep.raft.jackson;

import java.lang.reflect.AccessibleObject;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A class that consists of its components: a record, or a Kotlin data class, object or value class.
 *
 * @param parts the components, in the order of the constructor's parameters
 * @param ownMethods those of {@code equals} and {@code hashCode} that the application has written
 */
record Structure(Class<?> type, List<Part> parts, Factory factory, List<String> ownMethods) {
    /**
     * A component.
     *
     * @param type describes the field's values, so an inlined value class is its underlying type
     * @param initializer the parameter's default value, if it has one
     */
    record Part(Field field, DeclaredType type, KotlinDefaults.@Nullable Default initializer) {}

    /** Creates an instance from the values of its fields, with all checks of its class. */
    interface Factory {
        Object create(@Nullable Object[] values) throws ReflectiveOperationException;
    }

    /** Describes a record as Java's reflection shows it. */
    static Structure ofRecord(Class<?> type, List<DeclaredType> arguments) {
        List<Part> parts = new ArrayList<>();
        for (RecordComponent component : type.getRecordComponents()) {
            Field field = open(Shapes.field(type, component.getName()), type);
            parts.add(
                    new Part(
                            field,
                            DeclaredType.of(component.getGenericType()).resolve(type, arguments),
                            null));
        }
        Constructor<?> constructor = constructor(type, parts.stream().map(Part::field).toList());
        List<String> own =
                Stream.of(type.getDeclaredMethods())
                        // The compiler generates a record's methods as final.
                        .filter(method -> !Modifier.isFinal(method.getModifiers()))
                        .filter(
                                method ->
                                        switch (method.getName()) {
                                            case "equals" ->
                                                    List.of(method.getParameterTypes())
                                                            .equals(List.of(Object.class));
                                            case "hashCode" -> method.getParameterCount() == 0;
                                            default -> false;
                                        })
                        .map(method -> method.getName())
                        .toList();
        return new Structure(type, parts, values -> constructor.newInstance(values), own);
    }

    /** Returns whether a class is a record or a Kotlin data class. */
    static boolean isRecordLike(Class<?> type) {
        return type.isRecord()
                || (KotlinClasses.isKotlin(type)
                        && Stream.of(type.getDeclaredMethods())
                                .anyMatch(method -> method.getName().startsWith("component1")));
    }

    /** Returns the instance fields of a class and its superclasses. */
    static List<Field> fieldsOf(Class<?> type) {
        return Stream.<Class<?>>iterate(type, each -> each != null, Class::getSuperclass)
                .flatMap(each -> Stream.of(each.getDeclaredFields()))
                .filter(field -> !Modifier.isStatic(field.getModifiers()))
                .toList();
    }

    static Constructor<?> constructor(Class<?> type, List<Field> fields) {
        Class<?>[] parameters = fields.stream().map(Field::getType).toArray(Class<?>[]::new);
        try {
            return open(type.getDeclaredConstructor(parameters), type);
        } catch (NoSuchMethodException e) {
            throw new IllegalArgumentException(type.getName() + " has no canonical constructor", e);
        }
    }

    static <T extends AccessibleObject> T open(T member, Class<?> type) {
        if (member.trySetAccessible()) {
            return member;
        }
        throw new IllegalArgumentException(
                type.getPackageName().equals("kotlin")
                        ? "cannot access %s on the module path. Use a data class of your own"
                                .formatted(type.getName())
                        : "cannot access %s. Add \"opens %s;\" to its module-info.java"
                                .formatted(type.getName(), type.getPackageName()));
    }
}
