package dev.lockstep.raft.jackson;

import static java.util.stream.Collectors.joining;

import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.lang.reflect.WildcardType;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A type as the application declares it, in Java or Kotlin.
 *
 * @param raw a class, or a type that cannot be stored, such as a wildcard
 * @param nullable whether Kotlin marks it with a question mark
 * @param readOnly whether it is one of Kotlin's read-only collection interfaces
 */
record DeclaredType(Type raw, List<DeclaredType> arguments, boolean nullable, boolean readOnly) {
    DeclaredType(Type raw, List<DeclaredType> arguments, boolean nullable) {
        this(raw, arguments, nullable, false);
    }

    static DeclaredType of(Type type) {
        if (type instanceof ParameterizedType generic) {
            return new DeclaredType(
                    generic.getRawType(),
                    Stream.of(generic.getActualTypeArguments()).map(DeclaredType::of).toList(),
                    false);
        }
        return new DeclaredType(type, List.of(), false);
    }

    /** Replaces the variables of a generic class with its arguments, if it has any. */
    DeclaredType resolve(Class<?> owner, List<DeclaredType> values) {
        int position = List.<Type>of(owner.getTypeParameters()).indexOf(raw);
        if (position >= 0 && !values.isEmpty()) {
            return values.get(position);
        } else if (raw instanceof WildcardType && bound().raw() != Object.class) {
            return bound().resolve(owner, values);
        }
        List<DeclaredType> resolved =
                arguments.stream().map(each -> each.resolve(owner, values)).toList();
        return new DeclaredType(raw, resolved, nullable, readOnly);
    }

    /** Returns the upper bound of a type variable or wildcard. */
    DeclaredType bound() {
        return of(
                raw instanceof TypeVariable<?> variable
                        ? variable.getBounds()[0]
                        : ((WildcardType) raw).getUpperBounds()[0]);
    }

    /** Returns a direct subtype, with those type arguments that it passes on to this type. */
    DeclaredType subtype(Class<?> subtype) {
        if (arguments.isEmpty() || subtype.getTypeParameters().length == 0) {
            return of(subtype);
        } else if (KotlinClasses.isKotlin(subtype)) {
            return KotlinClasses.subtypeOf(this, subtype);
        }
        List<DeclaredType> passed =
                Stream.of(subtype.getGenericInterfaces())
                        .map(DeclaredType::of)
                        .filter(parent -> parent.raw().equals(raw))
                        .flatMap(parent -> parent.arguments().stream())
                        .toList();
        List<DeclaredType> own = new ArrayList<>();
        for (Type variable : subtype.getTypeParameters()) {
            own.add(
                    Objects.requireNonNullElse(
                            argumentFor(variable, passed, arguments), of(variable)));
        }
        return new DeclaredType(subtype, own, false);
    }

    /** Finds what stands in the place of a variable, also inside a type such as {@code List<T>}. */
    private static @Nullable DeclaredType argumentFor(
            Type variable, List<DeclaredType> patterns, List<DeclaredType> values) {
        for (int i = 0; i < Math.min(patterns.size(), values.size()); i++) {
            DeclaredType found =
                    patterns.get(i).raw().equals(variable)
                            ? values.get(i)
                            : argumentFor(
                                    variable,
                                    patterns.get(i).arguments(),
                                    values.get(i).arguments());
            if (found != null) {
                return found;
            }
        }
        return null;
    }

    DeclaredType withNullable(boolean nullable) {
        return new DeclaredType(raw, arguments, nullable, readOnly);
    }

    /** Returns how deeply the type arguments nest. */
    int depth() {
        return arguments.stream().mapToInt(argument -> 1 + argument.depth()).max().orElse(0);
    }

    @Override
    public String toString() {
        return raw.getTypeName()
                + (arguments.isEmpty()
                        ? ""
                        : arguments.stream()
                                .map(Object::toString)
                                .collect(joining(", ", "<", ">")));
    }
}
