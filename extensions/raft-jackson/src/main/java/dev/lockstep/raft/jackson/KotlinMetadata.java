package dev.lockstep.raft.jackson;

import dev.lockstep.raft.jackson.Structure.Part;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.lang.reflect.WildcardType;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import kotlin.Metadata;
import kotlin.metadata.Attributes;
import kotlin.metadata.ClassKind;
import kotlin.metadata.KmClass;
import kotlin.metadata.KmClassifier;
import kotlin.metadata.KmFunction;
import kotlin.metadata.KmType;
import kotlin.metadata.KmTypeParameter;
import kotlin.metadata.KmValueParameter;
import kotlin.metadata.MemberKind;
import kotlin.metadata.jvm.KotlinClassMetadata;
import org.jspecify.annotations.Nullable;

/**
 * Reads the {@link Structure} of one Kotlin class. No other class refers to JetBrains' library.
 *
 * <p>A field's Java signature gives the classes of its values. The metadata adds what that lacks:
 * which types are nullable, and which value class the compiler has inlined.
 */
final class KotlinMetadata {
    private final Class<?> type;
    private final List<DeclaredType> arguments;
    private final KmClass metadata;

    /** Checks the value of a field before the constructor gets it. */
    private interface Check {
        void accept(@Nullable Object value) throws ReflectiveOperationException;
    }

    private KotlinMetadata(Class<?> type, List<DeclaredType> arguments) {
        this.type = type;
        this.arguments = arguments;
        // The strict method refuses the classes of a compiler that is newer than the library.
        if (!(KotlinClassMetadata.readLenient(type.getAnnotation(Metadata.class))
                instanceof KotlinClassMetadata.Class read)) {
            throw refused("it is not a class. Use a data class");
        }
        this.metadata = read.getKmClass();
    }

    static List<Class<?>> sealedSubtypes(Class<?> type) {
        KotlinMetadata sealed = new KotlinMetadata(type, List.of());
        return sealed.metadata.getSealedSubclasses().stream()
                .<Class<?>>map(name -> Objects.requireNonNull(sealed.load(name), name))
                .toList();
    }

    /** Java's signature of a supertype has no arguments if one of them is {@code Nothing}. */
    static DeclaredType subtypeOf(DeclaredType parent, Class<?> subtype) {
        KotlinMetadata reader = new KotlinMetadata(subtype, List.of());
        DeclaredType[] own =
                Stream.of(subtype.getTypeParameters())
                        .map(DeclaredType::of)
                        .toArray(DeclaredType[]::new);
        List<Integer> ids =
                reader.metadata.getTypeParameters().stream().map(KmTypeParameter::getId).toList();
        for (KmType supertype : reader.metadata.getSupertypes()) {
            if (parent.raw().equals(reader.classOf(supertype))) {
                for (int i = 0; i < supertype.getArguments().size(); i++) {
                    KmType passed = supertype.getArguments().get(i).getType();
                    if (passed != null
                            && passed.getClassifier()
                                    instanceof KmClassifier.TypeParameter parameter) {
                        own[ids.indexOf(parameter.getId())] = parent.arguments().get(i);
                    }
                }
            }
        }
        return new DeclaredType(subtype, List.of(own), false);
    }

    static Structure structureOf(Class<?> type, List<DeclaredType> arguments) {
        KotlinMetadata reader = new KotlinMetadata(type, arguments);
        if (Attributes.getKind(reader.metadata) == ClassKind.OBJECT) {
            return reader.ofObject();
        } else if (KotlinClasses.isValueClass(type)) {
            return reader.ofValueClass();
        } else if (Attributes.isData(reader.metadata)) {
            return reader.ofDataClass();
        }
        throw reader.refused(
                type.getName().startsWith("kotlin.")
                        ? "use a type of java.time, java.util.UUID, a MutableList or a"
                                + " java.util.Deque. For another immutable class, pass a ValueType"
                                + " to JsonCodecs.of"
                        : "it must be a data class, a value class, an object, an enum or a sealed"
                                + " type. For another immutable class, pass a ValueType to"
                                + " JsonCodecs.of");
    }

    /** Every process has the same constants, so only properties that can change are refused. */
    private Structure ofObject() {
        for (Field field :
                Stream.concat(
                                Stream.of(type.getDeclaredFields()),
                                Structure.fieldsOf(type).stream())
                        .toList()) {
            if (!Modifier.isFinal(field.getModifiers())
                    || Collection.class.isAssignableFrom(field.getType())
                    || Map.class.isAssignableFrom(field.getType())) {
                refuseUnstored(field);
            }
        }
        Field instance = Structure.open(Shapes.field(type, "INSTANCE"), type);
        return new Structure(type, List.of(), values -> instance.get(null), List.of());
    }

    private Structure ofValueClass() {
        KmValueParameter parameter = parameters().getFirst();
        Field field = Shapes.field(type, parameter.getName());
        // Those of Kotlin's own library are closed on the module path, and need no field access.
        if (!type.getName().startsWith("kotlin.")) {
            Structure.open(field, type);
        }
        Check check = valueCheck();
        Method box = method("box-impl");
        return new Structure(
                type,
                List.of(new Part(field, typeOf(field, parameter.getType()), null)),
                values -> {
                    check.accept(values[0]);
                    return box.invoke(null, values);
                },
                List.of());
    }

    /** Runs the {@code init} blocks of this value class, and of those that it wraps. */
    private Check valueCheck() {
        KmValueParameter parameter = parameters().getFirst();
        Field field = Shapes.field(type, parameter.getName());
        Check inner = checkOf(field, parameter.getType());
        Method constructor = method("constructor-impl", field.getType());
        return value -> {
            inner.accept(value);
            constructor.invoke(null, value);
        };
    }

    private Structure ofDataClass() {
        List<KmValueParameter> parameters = parameters();
        List<Field> fields =
                parameters.stream()
                        .map(each -> Structure.open(Shapes.field(type, each.getName()), type))
                        .toList();
        for (Field field : Structure.fieldsOf(type)) {
            // A component hides the field of an open property that it overrides.
            if (parameters.stream().noneMatch(each -> each.getName().equals(field.getName()))) {
                refuseUnstored(field);
            }
        }
        var defaults = new KotlinDefaults(type).of(fields);
        List<Part> parts = new ArrayList<>();
        Check[] checks = new Check[fields.size()];
        for (int i = 0; i < checks.length; i++) {
            KmType declared = parameters.get(i).getType();
            parts.add(new Part(fields.get(i), typeOf(fields.get(i), declared), defaults.get(i)));
            checks[i] = checkOf(fields.get(i), declared);
        }
        Constructor<?> constructor = Structure.constructor(type, fields);
        Structure.Factory factory =
                values -> {
                    for (int i = 0; i < checks.length; i++) {
                        checks[i].accept(values[i]);
                    }
                    return constructor.newInstance(values);
                };
        List<String> own =
                metadata.getFunctions().stream()
                        .filter(KotlinMetadata::isOwnEqualsOrHashCode)
                        .map(KmFunction::getName)
                        .toList();
        return new Structure(type, parts, factory, own);
    }

    private static boolean isOwnEqualsOrHashCode(KmFunction function) {
        int parameters = function.getValueParameters().size();
        return Attributes.getKind(function) == MemberKind.DECLARATION
                && function.getName().equals(parameters == 0 ? "hashCode" : "equals");
    }

    private void refuseUnstored(Field field) {
        if (!Modifier.isTransient(field.getModifiers())) {
            throw refused(
                    ("the property %s.%s is not in the primary constructor of a data class, so its"
                                    + " value would be lost. Move it there, or compute it with"
                                    + " \"get() =\". If it is only a cache, mark it @%sTransient")
                            .formatted(
                                    field.getDeclaringClass().getSimpleName(),
                                    field.getName().replace("$delegate", ""),
                                    field.getName().endsWith("$delegate") ? "delegate:" : ""));
        }
    }

    private List<KmValueParameter> parameters() {
        return metadata.getConstructors().stream()
                .filter(constructor -> !Attributes.isSecondary(constructor))
                .findFirst()
                .orElseThrow(() -> refused("it has no primary constructor"))
                .getValueParameters();
    }

    /** Kotlin checks for null only in constructors that are public. */
    private Check checkOf(Field field, KmType declared) {
        KotlinMetadata inlined = inlinedIn(field, declared);
        if (inlined != null) {
            Check check = inlined.valueCheck();
            boolean nullable = Attributes.isNullable(declared);
            return value -> {
                if (value != null || !nullable) {
                    check.accept(value);
                }
            };
        }
        boolean nullable = typeOf(field, declared).nullable();
        return value -> {
            if (value == null && !nullable) {
                throw new InvocationTargetException(
                        new NullPointerException(
                                field.getName() + " is null, but its type is not nullable"));
            }
        };
    }

    private DeclaredType typeOf(Field field, KmType declared) {
        KotlinMetadata inlined = inlinedIn(field, declared);
        if (inlined == null) {
            return typeOf(field.getGenericType(), declared);
        }
        DeclaredType underlying = inlined.ofValueClass().parts().getFirst().type();
        if (inlined.type.getTypeParameters().length > 0) { // only the field has the arguments
            underlying = typeOf(field.getGenericType(), null).withNullable(underlying.nullable());
        }
        return underlying.withNullable(underlying.nullable() || Attributes.isNullable(declared));
    }

    private DeclaredType typeOf(Type java, @Nullable KmType kotlin) {
        boolean nullable = kotlin != null && Attributes.isNullable(kotlin);
        if (java instanceof WildcardType wildcard) {
            return typeOf(wildcard.getUpperBounds()[0], kotlin);
        } else if (java instanceof TypeVariable<?> variable) {
            int position = List.of(type.getTypeParameters()).indexOf(variable);
            if (position >= 0 && position < arguments.size()) {
                DeclaredType argument = arguments.get(position);
                return argument.withNullable(nullable || argument.nullable());
            }
        } else if (java instanceof ParameterizedType generic) {
            List<DeclaredType> all = new ArrayList<>();
            for (Type argument : generic.getActualTypeArguments()) {
                KmType described =
                        kotlin == null || all.size() >= kotlin.getArguments().size()
                                ? null
                                : kotlin.getArguments().get(all.size()).getType();
                all.add(typeOf(argument, described));
            }
            boolean readOnly =
                    kotlin != null
                            && kotlin.getClassifier() instanceof KmClassifier.Class named
                            && named.getName().matches("kotlin/collections/(List|Set|Map)");
            return new DeclaredType(generic.getRawType(), all, nullable, readOnly);
        }
        return new DeclaredType(java, List.of(), nullable);
    }

    /** Returns the value class whose underlying value a field holds instead of an instance. */
    private @Nullable KotlinMetadata inlinedIn(Field field, KmType declared) {
        Class<?> named = classOf(declared);
        return named != null && named != field.getType() && KotlinClasses.isValueClass(named)
                ? new KotlinMetadata(named, List.of())
                : null;
    }

    private @Nullable Class<?> classOf(KmType declared) {
        return declared.getClassifier() instanceof KmClassifier.Class named
                ? load(named.getName())
                : null;
    }

    /** Returns null for a type that exists only in Kotlin's compiler, such as {@code Int}. */
    private @Nullable Class<?> load(String name) {
        String binary = name.replaceFirst("^\\.", "").replace('.', '$').replace('/', '.');
        try {
            return Class.forName(binary, false, type.getClassLoader());
        } catch (ClassNotFoundException e) {
            if (name.startsWith("kotlin/")) {
                return null;
            }
            throw refused(
                    "its metadata names the class "
                            + binary
                            + ", which is missing. If a tool renames classes, make it rewrite"
                            + " Kotlin's metadata too");
        }
    }

    private Method method(String name, Class<?>... parameters) {
        return Stream.of(type.getDeclaredMethods())
                .filter(method -> method.getName().equals(name))
                .filter(
                        method ->
                                parameters.length == 0
                                        || List.of(method.getParameterTypes())
                                                .equals(List.of(parameters)))
                .map(method -> Structure.open(method, type))
                .findFirst()
                .orElseThrow(() -> refused("it has no method " + name));
    }

    private IllegalArgumentException refused(String reason) {
        return new IllegalArgumentException("cannot store " + type.getName() + ": " + reason);
    }
}
