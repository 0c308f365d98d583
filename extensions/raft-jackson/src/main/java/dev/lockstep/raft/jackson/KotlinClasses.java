package dev.lockstep.raft.jackson;

import dev.lockstep.raft.jackson.Structure.Part;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Describes Kotlin classes. It loads {@link KotlinMetadata} only if the optional library is
 * present. Without it, enums, sealed interfaces and most {@code JvmRecord} classes still work,
 * because the JDK can tell all that matters of those.
 */
final class KotlinClasses {
    private static final ClassValue<Boolean> KOTLIN =
            new ClassValue<>() {
                @Override
                protected Boolean computeValue(Class<?> type) {
                    return Stream.of(type.getDeclaredAnnotations())
                            .anyMatch(
                                    found ->
                                            found.annotationType()
                                                    .getName()
                                                    .equals("kotlin.Metadata"));
                }
            };

    private KotlinClasses() {}

    static boolean isKotlin(Class<?> type) {
        return KOTLIN.get(type);
    }

    static boolean isValueClass(Class<?> type) {
        return isKotlin(type)
                && Stream.of(type.getDeclaredMethods())
                        .anyMatch(method -> method.getName().equals("box-impl"));
    }

    /** Returns the function that takes the underlying value from an instance of a value class. */
    static Function<Object, Object> unboxer(Class<?> type) {
        Method unbox;
        try {
            unbox = Structure.open(type.getDeclaredMethod("unbox-impl"), type);
        } catch (NoSuchMethodException e) {
            throw new IllegalStateException(e);
        }
        return value -> {
            try {
                return unbox.invoke(value);
            } catch (ReflectiveOperationException e) {
                throw new IllegalStateException(e);
            }
        };
    }

    /** Returns the direct subtypes of a sealed class or interface, and none for any other. */
    static List<Class<?>> sealedSubtypes(Class<?> type) {
        if (!Modifier.isAbstract(type.getModifiers()) || type.isEnum()) {
            return List.of();
        }
        if (type.isSealed()) {
            return List.of(type.getPermittedSubclasses());
        }
        // The class file says that a type is sealed only if it targets Java 17 or later.
        requireLibrary(type);
        return KotlinMetadata.sealedSubtypes(type);
    }

    /** Returns a direct subtype, with those type arguments that it passes on to its parent. */
    static DeclaredType subtypeOf(DeclaredType parent, Class<?> subtype) {
        return hasLibrary() ? KotlinMetadata.subtypeOf(parent, subtype) : DeclaredType.of(subtype);
    }

    static Structure structureOf(Class<?> type, List<DeclaredType> arguments) {
        if (!hasLibrary() && type.isRecord() && arguments.isEmpty() && !inlinesValues(type)) {
            return ofJvmRecord(type);
        }
        requireLibrary(type);
        return KotlinMetadata.structureOf(type, arguments);
    }

    private static Structure ofJvmRecord(Class<?> type) {
        Structure record = Structure.ofRecord(type, List.of());
        List<Field> fields = record.parts().stream().map(Part::field).toList();
        KotlinDefaults file = new KotlinDefaults(type);
        var defaults = file.of(fields);
        List<Part> parts = new ArrayList<>();
        for (Part part : record.parts()) {
            DeclaredType declared = part.type().withNullable(file.isNullable(part.field()));
            parts.add(new Part(part.field(), declared, defaults.get(parts.size())));
        }
        return new Structure(type, parts, record.factory(), record.ownMethods());
    }

    /** The compiler appends a hash to the name of a function that returns a value class. */
    private static boolean inlinesValues(Class<?> record) {
        return Stream.of(record.getDeclaredMethods())
                .anyMatch(method -> method.getName().matches("component\\d+-.*"));
    }

    private static boolean hasLibrary() {
        try {
            ClassLoader loader = KotlinClasses.class.getClassLoader();
            // On the module path, either library may be in the unnamed module.
            for (String name : List.of("kotlin.metadata.KmClass", "kotlin.Metadata")) {
                Module library = Class.forName(name, false, loader).getModule();
                KotlinClasses.class.getModule().addReads(library);
            }
            return true;
        } catch (ClassNotFoundException | NoClassDefFoundError absent) {
            return false;
        }
    }

    private static void requireLibrary(Class<?> type) {
        if (!hasLibrary()) {
            throw new IllegalArgumentException(
                    "cannot store the Kotlin class "
                            + type.getName()
                            + " without the library that reads its types. Add the dependency"
                            + " org.jetbrains.kotlin:kotlin-metadata-jvm"
                            + (KotlinClasses.class.getModule().isNamed()
                                    ? ", and \"requires kotlin.metadata.jvm;\" to your"
                                            + " module-info.java"
                                    : ""));
        }
    }
}
