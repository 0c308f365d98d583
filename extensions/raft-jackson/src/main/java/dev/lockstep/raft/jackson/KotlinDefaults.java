package dev.lockstep.raft.jackson;

import static java.lang.reflect.Modifier.STATIC;
import static java.lang.reflect.Modifier.TRANSIENT;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.CodeElement;
import java.lang.classfile.MethodModel;
import java.lang.classfile.Opcode;
import java.lang.classfile.TypeKind;
import java.lang.classfile.instruction.BranchInstruction;
import java.lang.classfile.instruction.ConstantInstruction;
import java.lang.classfile.instruction.LabelTarget;
import java.lang.classfile.instruction.LoadInstruction;
import java.lang.constant.ClassDesc;
import java.lang.reflect.Field;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the default values of a Kotlin constructor in its class file. The metadata does not hold
 * them, and running them would not show whether they read a clock.
 *
 * <p>The compiler adds a constructor that also takes a bit mask of the omitted arguments. It has
 * one block for each default: {@code if ((mask & bit) != 0) parameter = default}.
 */
final class KotlinDefaults {
    /** The last parameter of the constructors that the compiler adds. */
    static final String MARKER = "kotlin.jvm.internal.DefaultConstructorMarker";

    /**
     * A default value.
     *
     * @param constant whether it is the same in every process. Only then is the value known
     */
    record Default(boolean constant, @Nullable Object value) {
        static final Default UNKNOWN = new Default(false, null);
    }

    private final Class<?> type;
    private final ClassModel file;

    KotlinDefaults(Class<?> type) {
        this.type = type;
        String name = "/" + type.getName().replace('.', '/') + ".class";
        try (InputStream in = type.getResourceAsStream(name)) {
            if (in == null) {
                throw new IllegalArgumentException(
                        "cannot store %s: its default values are unknown, because its class loader does not provide the resource %s"
                                .formatted(type.getName(), name));
            }
            this.file = ClassFile.of().parse(in.readAllBytes());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns whether the compiler has marked a field as nullable, which reflection hides. */
    boolean isNullable(Field field) {
        return file.fields().stream()
                .filter(each -> each.fieldName().equalsString(field.getName()))
                .flatMap(
                        each ->
                                each
                                        .findAttribute(Attributes.runtimeInvisibleAnnotations())
                                        .stream())
                .flatMap(attribute -> attribute.annotations().stream())
                .anyMatch(
                        each ->
                                each.className()
                                        .equalsString("Lorg/jetbrains/annotations/Nullable;"));
    }

    /** Returns the defaults of the constructor that takes these fields, by position. */
    Map<Integer, Default> of(List<Field> fields) {
        List<ClassDesc> expected =
                fields.stream()
                        .map(field -> ClassDesc.ofDescriptor(field.getType().descriptorString()))
                        .toList();
        int count = fields.size();

        for (MethodModel method : file.methods()) {
            List<ClassDesc> parameters = method.methodTypeSymbol().parameterList();
            if (method.methodName().equalsString("<init>")
                    && parameters.size() == count + masksFor(count) + 1
                    && parameters.getLast().equals(ClassDesc.of(MARKER))
                    && takes(parameters.subList(0, count), expected)) {
                Map<Integer, Default> defaults = of(method, count);
                if (!defaults.isEmpty()) {
                    return defaults;
                }
            }
        }
        return Map.of();
    }

    /** A value class whose underlying type is nullable may be passed boxed. */
    private boolean takes(List<ClassDesc> parameters, List<ClassDesc> fields) {
        for (int i = 0; i < fields.size(); i++) {
            if (!parameters.get(i).equals(fields.get(i))
                    && !KotlinClasses.isValueClass(
                            ConstantExpression.load(parameters.get(i), type))) {
                return false;
            }
        }
        return true;
    }

    /** Returns whether a call runs the primary constructor, and only defaults that are constant. */
    boolean isConstantCall(List<Class<?>> parameters, List<@Nullable Object> arguments) {
        List<Field> fields =
                Stream.of(type.getDeclaredFields())
                        .filter(field -> (field.getModifiers() & (STATIC | TRANSIENT)) == 0)
                        .toList();
        int count = fields.size();
        int masks = parameters.size() - count - 1;
        boolean primary =
                parameters.stream()
                                .limit(count)
                                .toList()
                                .equals(fields.stream().map(Field::getType).toList())
                        && (masks < 0
                                || (masks <= masksFor(count)
                                        && parameters.getLast().getName().equals(MARKER)));
        if (!primary || masks <= 0) {
            return primary;
        }
        Map<Integer, Default> defaults = of(fields);
        for (int i = 0; i < count; i++) {
            if (arguments.get(count + i / Integer.SIZE) instanceof Integer mask
                    && (mask & (1 << (i % Integer.SIZE))) != 0
                    && !defaults.getOrDefault(i, Default.UNKNOWN).constant()) {
                return false;
            }
        }
        return true;
    }

    private static int masksFor(int parameters) {
        return Math.ceilDiv(parameters, Integer.SIZE);
    }

    private Map<Integer, Default> of(MethodModel constructor, int count) {
        List<ClassDesc> parameters = constructor.methodTypeSymbol().parameterList();
        int firstMask =
                1
                        + parameters.stream()
                                .limit(count)
                                .mapToInt(p -> TypeKind.from(p).slotSize())
                                .sum();
        List<CodeElement> code =
                constructor
                        .code()
                        .orElseThrow()
                        .elementStream()
                        .filter(ConstantExpression::isSignificant)
                        .toList();
        Map<Integer, Default> defaults = new HashMap<>();
        for (int i = 0; i + 3 < code.size(); i++) {
            if (code.get(i) instanceof LoadInstruction mask
                    && mask.slot() >= firstMask
                    && mask.slot() < firstMask + parameters.size() - count - 1
                    && code.get(i + 1) instanceof ConstantInstruction constant
                    && constant.constantValue() instanceof Integer bit
                    && code.get(i + 3) instanceof BranchInstruction branch
                    && branch.opcode() == Opcode.IFEQ) {
                int end = i + 4;
                while (!(code.get(end) instanceof LabelTarget target
                        && target.label().equals(branch.target()))) {
                    end++;
                }
                int position =
                        (mask.slot() - firstMask) * Integer.SIZE
                                + Integer.numberOfTrailingZeros(bit);
                defaults.put(
                        position,
                        ConstantExpression.evaluate(
                                code.subList(i + 4, end), parameters.get(position), type));
                i = end;
            }
        }
        return defaults;
    }
}
