package dev.lockstep.raft.jackson;

import dev.lockstep.raft.jackson.KotlinDefaults.Default;
import java.lang.classfile.CodeElement;
import java.lang.classfile.Instruction;
import java.lang.classfile.Opcode;
import java.lang.classfile.instruction.ArrayStoreInstruction;
import java.lang.classfile.instruction.ConstantInstruction;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.LabelTarget;
import java.lang.classfile.instruction.LoadInstruction;
import java.lang.classfile.instruction.NewObjectInstruction;
import java.lang.classfile.instruction.NewReferenceArrayInstruction;
import java.lang.classfile.instruction.NopInstruction;
import java.lang.classfile.instruction.StoreInstruction;
import java.lang.classfile.instruction.TypeCheckInstruction;
import java.lang.constant.ClassDesc;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Evaluates the bytecode of a default value if it is the same in every process. It accepts only
 * literals, enum constants, objects, and known factories and constructors of values. Any other
 * instruction makes the value unknown, which is always safe.
 */
final class ConstantExpression {
    /** Matches {@code owner.method}. */
    private static final Pattern PURE =
            Pattern.compile(
                    String.join(
                            "|",
                            "java\\.lang\\.(Boolean|Byte|Short|Character|Integer|Long|Float|Double)\\.valueOf",
                            "java\\.math\\.Big\\w+\\.(<init>|valueOf)",
                            "java\\.time\\.(Duration|Instant|Local\\w+|YearMonth|ZoneOffset)\\.of\\w*",
                            "java\\.util\\.(Array|Linked|Tree|Hash|Enum)\\w*(List|Deque|Set|Map)\\.(<init>|noneOf)",
                            "(java\\.util\\.concurrent\\.(Concurrent|CopyOnWrite)\\w+|kotlin\\.collections\\.ArrayDeque)\\.<init>",
                            "java\\.util\\.(Optional\\.(empty|ofNullable)|List\\.of|Collections\\.empty\\w+)",
                            "kotlin\\.collections\\.(Collections|Sets|Maps)Kt\\.(empty\\w+|\\w+Of)",
                            "kotlin\\.TuplesKt\\.to",
                            "kotlin\\.time\\.Duration(Kt\\.toDuration|\\$Companion\\.get(ZERO|INFINITE)-.*)",
                            "kotlin\\.jvm\\.internal\\.Intrinsics\\.checkNotNull\\w*",
                            ".*\\.(box|unbox)-impl"));

    /** Ends a default that creates its own class. */
    private static final ScopedValue<Integer> DEPTH = ScopedValue.newInstance();

    private static final int MAX_DEPTH = 8;

    private final Class<?> context;
    private final List<@Nullable Object> stack = new ArrayList<>();
    private final Map<Integer, @Nullable Object> locals = new HashMap<>();
    private @Nullable Object lastStored;

    private ConstantExpression(Class<?> context) {
        this.context = context;
    }

    /** Returns false for line numbers and the like. */
    static boolean isSignificant(CodeElement element) {
        return element instanceof Instruction || element instanceof LabelTarget;
    }

    /** Evaluates code that ends by storing a value of the given type. */
    static Default evaluate(List<CodeElement> code, ClassDesc type, Class<?> context) {
        int depth = DEPTH.orElse(0);
        ConstantExpression machine = new ConstantExpression(context);
        try {
            return depth < MAX_DEPTH
                            && ScopedValue.where(DEPTH, depth + 1).call(() -> machine.run(code))
                    ? new Default(true, convert(machine.lastStored, load(type, context)))
                    : Default.UNKNOWN;
        } catch (ReflectiveOperationException | RuntimeException failed) {
            return Default.UNKNOWN;
        }
    }

    static Class<?> load(ClassDesc type, Class<?> context) {
        return MethodType.fromMethodDescriptorString(
                        "()" + type.descriptorString(), context.getClassLoader())
                .returnType();
    }

    private boolean run(List<CodeElement> code) throws ReflectiveOperationException {
        for (CodeElement element : code) {
            if (!step(element)) {
                return false;
            }
        }
        return stack.isEmpty() && code.getLast() instanceof StoreInstruction;
    }

    private boolean step(CodeElement element) throws ReflectiveOperationException {
        switch (element) {
            case LabelTarget _, NopInstruction _ -> {}
            case TypeCheckInstruction cast when cast.opcode() == Opcode.CHECKCAST -> {}
            case Instruction i when i.opcode() == Opcode.ACONST_NULL -> stack.add(null);
            case Instruction i when i.opcode() == Opcode.DUP -> stack.add(stack.getLast());
            case Instruction i when i.opcode() == Opcode.POP -> stack.removeLast();
            case ConstantInstruction constant ->
                    stack.add(
                            constant.constantValue() instanceof ClassDesc literal
                                    ? load(literal, context)
                                    : constant.constantValue());
            case StoreInstruction store -> {
                lastStored = stack.removeLast();
                locals.put(store.slot(), lastStored);
            }
            case LoadInstruction load when locals.containsKey(load.slot()) ->
                    stack.add(locals.get(load.slot()));
            case NewObjectInstruction _ -> stack.add(null); // the constructor replaces it
            case NewReferenceArrayInstruction array ->
                    stack.add(
                            Array.newInstance(
                                    load(array.componentType().asSymbol(), context), popInt()));
            case ArrayStoreInstruction _ -> {
                Object value = stack.removeLast();
                int index = popInt();
                Array.set(stack.removeLast(), index, value);
            }
            case FieldInstruction field when field.opcode() == Opcode.GETSTATIC -> {
                return read(field);
            }
            case InvokeInstruction call -> {
                return invoke(call);
            }
            default -> {
                return false;
            }
        }
        return true;
    }

    private int popInt() {
        return (Integer) Objects.requireNonNull(stack.removeLast());
    }

    /** Another static field of the application may have been computed, as from a setting. */
    private boolean read(FieldInstruction instruction) throws ReflectiveOperationException {
        Class<?> owner = load(instruction.owner().asSymbol(), context);
        Field field = owner.getDeclaredField(instruction.name().stringValue());
        boolean constant =
                field.isEnumConstant()
                        || isKotlinObject(field)
                        || owner.getName()
                                .matches("(java\\.(lang|math|time)|kotlin\\.time)\\.\\w+");
        // The field is still null if the initializer of its class is creating the codec.
        Object value = constant && field.trySetAccessible() ? field.get(null) : null;
        return value != null && stack.add(value);
    }

    /** A companion's field may have the same name, but its class then has state. */
    private static boolean isKotlinObject(Field field) {
        Class<?> owner = field.getDeclaringClass();
        return KotlinClasses.isKotlin(owner)
                && field.getName().equals("INSTANCE")
                && field.getType() == owner
                && Stream.of(owner.getDeclaredFields())
                        .allMatch(each -> Modifier.isStatic(each.getModifiers()));
    }

    private boolean invoke(InvokeInstruction call) throws ReflectiveOperationException {
        Class<?> owner = load(call.owner().asSymbol(), context);
        String name = call.name().stringValue();
        String descriptor = call.type().stringValue();
        MethodType signature =
                MethodType.fromMethodDescriptorString(descriptor, context.getClassLoader());
        Class<?>[] types = signature.parameterArray();
        List<@Nullable Object> arguments = new ArrayList<>();
        for (int i = types.length - 1; i >= 0; i--) {
            arguments.addFirst(convert(stack.removeLast(), types[i]));
        }
        if (!isPure(owner, name, signature, arguments)) {
            return false;
        }
        if (name.equals("<init>")) {
            stack.removeLast();
            stack.set(
                    stack.size() - 1,
                    Structure.open(owner.getDeclaredConstructor(types), owner)
                            .newInstance(arguments.toArray()));
            return true;
        }
        Method method = owner.getMethod(name, types);
        Object receiver = Modifier.isStatic(method.getModifiers()) ? null : stack.removeLast();
        // Kotlin's public classes inherit these functions from classes that reflection cannot
        // open on the module path. A method handle resolves them as the JVM does.
        Object result =
                method.trySetAccessible()
                        ? method.invoke(receiver, arguments.toArray())
                        : invokeStatic(owner, name, signature, arguments);
        return method.getReturnType() == void.class || stack.add(result);
    }

    private static @Nullable Object invokeStatic(
            Class<?> owner, String name, MethodType signature, List<@Nullable Object> arguments)
            throws ReflectiveOperationException {
        MethodHandle handle = MethodHandles.publicLookup().findStatic(owner, name, signature);
        try {
            return handle.asFixedArity().invokeWithArguments(arguments);
        } catch (Throwable e) {
            throw new InvocationTargetException(e);
        }
    }

    /** Decoding already relies on a deterministic primary constructor, but not on any other. */
    private static boolean isPure(
            Class<?> owner, String name, MethodType signature, List<@Nullable Object> arguments) {
        if (name.equals("constructor-impl")) {
            return signature.parameterList().equals(List.of(signature.returnType()));
        } else if (name.equals("<init>") && Structure.isRecordLike(owner)) {
            return new KotlinDefaults(owner).isConstantCall(signature.parameterList(), arguments);
        }
        if (owner == Set.class || owner == Map.class) {
            return name.equals("of") && arguments.isEmpty(); // the order of others differs
        }
        return PURE.matcher(owner.getName() + "." + name).matches();
    }

    /** The JVM holds all small primitives as ints. */
    private static @Nullable Object convert(@Nullable Object value, Class<?> type) {
        if (!(value instanceof Integer number)) {
            return value;
        }
        return switch (type.getName()) {
            case "boolean" -> Boolean.valueOf(number != 0);
            case "char" -> Character.valueOf((char) number.intValue());
            case "byte" -> Byte.valueOf(number.byteValue());
            case "short" -> Short.valueOf(number.shortValue());
            default -> value;
        };
    }
}
