package dev.lockstep.raft.spring;

import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeModel;
import java.lang.classfile.Instruction;
import java.lang.classfile.Label;
import java.lang.classfile.Opcode;
import java.lang.classfile.TypeKind;
import java.lang.classfile.constantpool.MemberRefEntry;
import java.lang.classfile.constantpool.MethodHandleEntry;
import java.lang.classfile.instruction.ArrayLoadInstruction;
import java.lang.classfile.instruction.ArrayStoreInstruction;
import java.lang.classfile.instruction.BranchInstruction;
import java.lang.classfile.instruction.ConstantInstruction;
import java.lang.classfile.instruction.ConvertInstruction;
import java.lang.classfile.instruction.DiscontinuedInstruction.JsrInstruction;
import java.lang.classfile.instruction.DiscontinuedInstruction.RetInstruction;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.IncrementInstruction;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.LabelTarget;
import java.lang.classfile.instruction.LoadInstruction;
import java.lang.classfile.instruction.LookupSwitchInstruction;
import java.lang.classfile.instruction.MonitorInstruction;
import java.lang.classfile.instruction.NewMultiArrayInstruction;
import java.lang.classfile.instruction.NewObjectInstruction;
import java.lang.classfile.instruction.NewPrimitiveArrayInstruction;
import java.lang.classfile.instruction.NewReferenceArrayInstruction;
import java.lang.classfile.instruction.NopInstruction;
import java.lang.classfile.instruction.OperatorInstruction;
import java.lang.classfile.instruction.ReturnInstruction;
import java.lang.classfile.instruction.StackInstruction;
import java.lang.classfile.instruction.StoreInstruction;
import java.lang.classfile.instruction.SwitchCase;
import java.lang.classfile.instruction.TableSwitchInstruction;
import java.lang.classfile.instruction.ThrowInstruction;
import java.lang.classfile.instruction.TypeCheckInstruction;
import java.lang.constant.MethodTypeDesc;
import java.lang.invoke.MethodHandleInfo;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.springframework.util.StringUtils;

/**
 * Lists the calls in a method's bytecode, with the origin of each argument, by following the
 * operand stack. An origin is {@code #0} for local variable 0 at the method's start, {@code #1.id}
 * for a field or getter, {@code 'text'} for a constant, or {@link #UNKNOWN}.
 */
final class CallSites {
    static final String UNKNOWN = "?";

    private static final Pattern BOXING =
            Pattern.compile(
                    "java/lang/(Long\\.(valueOf\\(J|longValue)|Integer\\.(valueOf\\(I|intValue)).*");

    /**
     * A call, or the creation of a lambda or method reference.
     *
     * @param slots the origins of the callee's first local variables, starting with a receiver
     */
    record Call(String owner, String signature, boolean isVirtual, List<String> slots) {}

    private final List<Call> calls = new ArrayList<>();
    private final Map<Label, Map<Integer, String>> storedAtLabel = new HashMap<>();
    private Map<Integer, String> stored = new HashMap<>();
    private final Map<Label, List<String>> atLabel = new HashMap<>();
    private List<String> stack = new ArrayList<>();
    private boolean isReachable = true;

    private CallSites() {}

    static List<Call> in(CodeModel code) {
        CallSites sites = new CallSites();
        code.exceptionHandlers()
                .forEach(
                        each ->
                                sites.atLabel.put(
                                        each.handler(), new ArrayList<>(List.of(UNKNOWN))));
        for (CodeElement element : code) {
            if (element instanceof LabelTarget target) {
                sites.arriveAt(target.label());
            } else if (element instanceof Instruction instruction) {
                sites.follow(instruction);
            }
        }
        return sites.calls;
    }

    /** Returns the slots that the parameters take, without a receiver. */
    static int slotsOf(MethodTypeDesc type) {
        return type.parameterList().stream().mapToInt(each -> TypeKind.from(each).slotSize()).sum();
    }

    /** Returns the property that a field or a method without parameters stands for. */
    static String property(String name) {
        return StringUtils.uncapitalize(name.replaceFirst("^get(?=\\p{Lu})", ""));
    }

    private List<String> pop(int slots) {
        List<String> top = stack.subList(Math.max(0, stack.size() - slots), stack.size());
        List<String> popped = new ArrayList<>(top);
        top.clear();
        return popped;
    }

    private void push(int slots, String origin) {
        stack.addAll(Collections.nCopies(slots, origin));
    }

    /** Replaces operands with a result of unknown origin. */
    private void compute(int operandSlots, int resultSlots) {
        pop(operandSlots);
        push(resultSlots, UNKNOWN);
    }

    private void follow(Instruction instruction) {
        switch (instruction) {
            case LoadInstruction load ->
                    push(
                            load.typeKind().slotSize(),
                            stored.getOrDefault(load.slot(), "#" + load.slot()));
            case StoreInstruction store ->
                    stored.put(store.slot(), popValue(store.typeKind().slotSize()));
            case IncrementInstruction increment -> stored.put(increment.slot(), UNKNOWN);
            case ConstantInstruction constant ->
                    push(
                            constant.typeKind().slotSize(),
                            constant.constantValue() instanceof String text
                                    ? "'" + text + "'"
                                    : UNKNOWN);
            case FieldInstruction field -> access(field);
            case InvokeInstruction call -> invoke(call);
            case InvokeDynamicInstruction lambda -> capture(lambda);
            case StackInstruction _ -> rearrange(instruction.opcode());
            case OperatorInstruction operator -> operate(operator);
            case ConvertInstruction convert when convert.opcode() == Opcode.I2L ->
                    push(2, popValue(1));
            case ConvertInstruction convert ->
                    compute(convert.fromType().slotSize(), convert.toType().slotSize());
            case TypeCheckInstruction check when check.opcode() == Opcode.CHECKCAST -> {}
            case TypeCheckInstruction _,
                    NewPrimitiveArrayInstruction _,
                    NewReferenceArrayInstruction _ ->
                    compute(1, 1);
            case NewObjectInstruction _ -> compute(0, 1);
            case NewMultiArrayInstruction array -> compute(array.dimensions(), 1);
            case ArrayLoadInstruction load -> compute(2, load.typeKind().slotSize());
            case ArrayStoreInstruction store -> pop(2 + store.typeKind().slotSize());
            case MonitorInstruction _ -> pop(1);
            case BranchInstruction branch -> branch(branch);
            case TableSwitchInstruction table -> select(table.cases(), table.defaultTarget());
            case LookupSwitchInstruction lookup -> select(lookup.cases(), lookup.defaultTarget());
            case JsrInstruction subroutine -> {
                push(1, UNKNOWN);
                flowTo(subroutine.target());
                pop(1);
            }
            case ReturnInstruction _, ThrowInstruction _, RetInstruction _ -> isReachable = false;
            case NopInstruction _ -> {}
            default -> throw new AssertionError(instruction);
        }
    }

    private String popValue(int slots) {
        return pop(slots).stream().findFirst().orElse(UNKNOWN);
    }

    private void rearrange(Opcode opcode) {
        switch (opcode) {
            case POP -> pop(1);
            case POP2 -> pop(2);
            case DUP -> duplicate(1, 0);
            case DUP_X1 -> duplicate(1, 1);
            case DUP_X2 -> duplicate(1, 2);
            case DUP2 -> duplicate(2, 0);
            case DUP2_X1 -> duplicate(2, 1);
            case DUP2_X2 -> duplicate(2, 2);
            default -> stack.addAll(pop(2).reversed());
        }
    }

    private void duplicate(int slots, int depth) {
        List<String> copied = pop(slots);
        List.of(copied, pop(depth), copied).forEach(stack::addAll);
    }

    private void operate(OperatorInstruction operator) {
        int size = operator.typeKind().slotSize();
        switch (operator.opcode()) {
            case ARRAYLENGTH, INEG, LNEG, FNEG, DNEG -> compute(size, size);
            case LSHL, LSHR, LUSHR -> compute(size + 1, size);
            case LCMP, FCMPL, FCMPG, DCMPL, DCMPG -> compute(2 * size, 1);
            default -> compute(2 * size, size);
        }
    }

    private void access(FieldInstruction field) {
        int size = TypeKind.from(field.typeSymbol()).slotSize();
        switch (field.opcode()) {
            case GETSTATIC -> push(size, UNKNOWN);
            case GETFIELD -> push(size, popValue(1) + "." + field.name().stringValue());
            case PUTSTATIC -> pop(size);
            default -> pop(size + 1);
        }
    }

    private void invoke(InvokeInstruction invoke) {
        boolean isStatic = invoke.opcode() == Opcode.INVOKESTATIC;
        List<String> slots = pop(slotsOf(invoke.typeSymbol()) + (isStatic ? 0 : 1));
        Call call =
                add(invoke.method(), !isStatic && invoke.opcode() != Opcode.INVOKESPECIAL, slots);
        String result = UNKNOWN;
        if (!slots.isEmpty() && BOXING.matcher(call.owner() + "." + call.signature()).matches()) {
            result = slots.getFirst();
        } else if (!isStatic && slots.size() == 1) {
            result = slots.getFirst() + "." + property(invoke.name().stringValue());
        }
        push(TypeKind.from(invoke.typeSymbol().returnType()).slotSize(), result);
    }

    private void capture(InvokeDynamicInstruction lambda) {
        List<String> captured = pop(slotsOf(lambda.typeSymbol()));
        for (var argument : lambda.invokedynamic().bootstrap().arguments()) {
            if (argument instanceof MethodHandleEntry to) {
                boolean isVirtual =
                        to.kind() == MethodHandleInfo.REF_invokeVirtual
                                || to.kind() == MethodHandleInfo.REF_invokeInterface;
                add(to.reference(), isVirtual, captured);
            }
        }
        push(TypeKind.from(lambda.typeSymbol().returnType()).slotSize(), UNKNOWN);
    }

    private Call add(MemberRefEntry callee, boolean isVirtual, List<String> slots) {
        String signature = callee.name().stringValue() + callee.type().stringValue();
        calls.add(new Call(callee.owner().asInternalName(), signature, isVirtual, slots));
        return calls.getLast();
    }

    private void branch(BranchInstruction branch) {
        int operands =
                switch (branch.opcode()) {
                    case GOTO, GOTO_W -> 0;
                    case IFEQ, IFNE, IFLT, IFGE, IFGT, IFLE, IFNULL, IFNONNULL -> 1;
                    default -> 2;
                };
        pop(operands);
        flowTo(branch.target());
        isReachable = operands > 0;
    }

    private void select(List<SwitchCase> cases, Label other) {
        pop(1);
        cases.forEach(each -> flowTo(each.target()));
        flowTo(other);
        isReachable = false;
    }

    private void arriveAt(Label label) {
        if (isReachable) {
            flowTo(label);
        }
        stack = new ArrayList<>(atLabel.getOrDefault(label, List.of()));
        stored = new HashMap<>(storedAtLabel.getOrDefault(label, stored));
        isReachable = atLabel.containsKey(label);
    }

    /** Where two paths meet, only what they agree on is known. */
    private void flowTo(Label label) {
        Map<Integer, String> variables =
                storedAtLabel.computeIfAbsent(label, unused -> new HashMap<>(stored));
        stored.keySet().forEach(variable -> variables.putIfAbsent(variable, UNKNOWN));
        variables.replaceAll(
                (variable, origin) -> origin.equals(stored.get(variable)) ? origin : UNKNOWN);
        List<String> merged = atLabel.computeIfAbsent(label, unused -> new ArrayList<>(stack));
        assert merged.size() == stack.size() : "the stack has " + stack + " or " + merged;
        for (int i = 0; i < Math.min(merged.size(), stack.size()); i++) {
            if (!merged.get(i).equals(stack.get(i))) {
                merged.set(i, UNKNOWN);
            }
        }
    }
}
