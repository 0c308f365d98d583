package dev.lockstep.raft.jackson;

import dev.lockstep.raft.jackson.RecordShape.Component;
import dev.lockstep.raft.spi.RejectedValueException;
import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeModel;
import java.lang.classfile.Instruction;
import java.lang.classfile.Opcode;
import java.lang.classfile.TypeKind;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.IncrementInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.LoadInstruction;
import java.lang.classfile.instruction.StoreInstruction;
import java.lang.invoke.MethodType;
import java.lang.reflect.RecordComponent;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds a constructor that changes its own results, as one that adds a tax does. Every decoding
 * would run the conversion again. Only a constructor that assigns an argument is ever called for
 * this.
 */
final class Conversions {
    private static final ClassValue<Boolean> ASSIGNS =
            new ClassValue<>() {
                @Override
                protected Boolean computeValue(Class<?> type) {
                    return type.isRecord() && assignsArguments(type);
                }
            };

    /** The usual calls of a constructor, which are not worth a second one for each value. */
    private static final Set<String> IDEMPOTENT =
            Set.of(
                    "java/util/List.copyOf",
                    "java/util/Set.copyOf",
                    "java/util/Map.copyOf",
                    "java/lang/String.strip",
                    "java/lang/String.trim");

    private Conversions() {}

    static boolean arePossible(Class<?> type) {
        return ASSIGNS.get(type);
    }

    /** Returns a component that the constructor would change if it were given this record's. */
    static @Nullable Component ofRecord(RecordShape shape, Object record) {
        @Nullable Object[] values = new Object[shape.components().size()];
        for (Component component : shape.components()) {
            Object value = component.of(record);
            values[component.position()] = value instanceof byte[] array ? array.clone() : value;
        }
        Object again;
        try {
            again = shape.create(values);
        } catch (RejectedValueException | AssertionError e) {
            return null; // it may modify its arguments, which the decoder's allow
        }
        for (Component component : shape.components()) {
            if (differ(component, component.of(record), component.of(again))) {
                return component;
            }
        }
        return null;
    }

    /**
     * Returns a component whose stored value the constructor has converted. Filling an empty one is
     * no conversion, and neither is bringing a value into a form that it then keeps.
     */
    static @Nullable Component ofStored(
            RecordShape shape, Object record, @Nullable Object[] stored) {
        for (Component component : shape.components()) {
            Object value = stored[component.position()];
            boolean isChanged =
                    !component.isRetired()
                            && !(value instanceof byte[]) // a constructor may erase its argument
                            && !UnusedComponents.isEmpty(component, value)
                            && differ(component, value, component.of(record));
            if (isChanged) {
                return ofRecord(shape, record);
            }
        }
        return null;
    }

    @SuppressWarnings("ReferenceEquality") // most constructors keep most arguments
    private static boolean differ(
            Component component, @Nullable Object one, @Nullable Object other) {
        return one != other && component.shape().compare(one, other) != 0;
    }

    static String describe(RecordShape shape, Component component) {
        return "the constructor of "
                + shape.type().getName()
                + " converts \""
                + component.field().getName()
                + "\", and would do so again whenever the record is read. Move the conversion to a"
                + " factory method; stored values are intact, and load once you have done that";
    }

    private static boolean assignsArguments(Class<?> record) {
        Map<String, Integer> slots = new HashMap<>();
        int end = 1;
        for (RecordComponent component : record.getRecordComponents()) {
            slots.put(component.getName(), end);
            end += TypeKind.from(component.getType()).slotSize();
        }
        List<Class<?>> parameters =
                Stream.of(record.getRecordComponents())
                        .<Class<?>>map(RecordComponent::getType)
                        .toList();
        String descriptor = MethodType.methodType(void.class, parameters).descriptorString();
        int endSlot = end;
        try (InputStream in =
                record.getResourceAsStream("/" + record.getName().replace('.', '/') + ".class")) {
            return in == null
                    || ClassFile.of().parse(in.readAllBytes()).methods().stream()
                            .filter(method -> method.methodName().equalsString("<init>"))
                            .filter(method -> method.methodType().equalsString(descriptor))
                            .flatMap(method -> method.code().stream())
                            .anyMatch(code -> assigns(code, slots, endSlot));
        } catch (IOException | IllegalArgumentException unreadable) {
            return true;
        }
    }

    private static boolean assigns(CodeModel code, Map<String, Integer> slots, int endSlot) {
        Instruction previous = null; // without the calls that keep a value
        for (CodeElement element : code) {
            boolean assigns =
                    switch (element) {
                        case StoreInstruction store ->
                                store.slot() < endSlot && !loads(previous, store.slot());
                        case IncrementInstruction increment -> increment.slot() < endSlot;
                        case FieldInstruction field when field.opcode() == Opcode.PUTFIELD ->
                                !loads(
                                        previous,
                                        slots.getOrDefault(field.name().stringValue(), -1));
                        default -> false;
                    };
            if (assigns) {
                return true;
            }
            // A label before the assignment means that another branch supplies the value too.
            if (!(element instanceof InvokeInstruction call && keepsItsResult(call))) {
                previous = element instanceof Instruction instruction ? instruction : null;
            }
        }
        return false;
    }

    private static boolean loads(@Nullable Instruction instruction, int slot) {
        return instruction instanceof LoadInstruction load && load.slot() == slot;
    }

    private static boolean keepsItsResult(InvokeInstruction call) {
        return IDEMPOTENT.contains(call.owner().asInternalName() + "." + call.name().stringValue());
    }
}
