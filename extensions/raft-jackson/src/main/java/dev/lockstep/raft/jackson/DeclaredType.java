package dev.lockstep.raft.jackson;

import static java.util.stream.Collectors.joining;

import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.List;
import java.util.stream.Stream;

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
