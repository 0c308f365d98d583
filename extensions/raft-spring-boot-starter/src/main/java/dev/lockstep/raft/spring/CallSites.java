package dev.lockstep.raft.spring;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.asm.Handle;
import org.springframework.asm.Label;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.Opcodes;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.asm.Type;
import org.springframework.util.StringUtils;

/**
 * Lists the calls in a method's bytecode, with the origin of each argument, by following the
 * operand stack. An origin is {@code #0} for local variable 0 at the method's start, {@code #1.id}
 * for a field or getter, {@code 'text'} for a constant, or {@link #UNKNOWN}.
 */
final class CallSites extends MethodVisitor {
    static final String UNKNOWN = "?";

    private static final Pattern BOXING =
            Pattern.compile(
                    "java/lang/(Long\\.(valueOf\\(J|longValue)|Integer\\.(valueOf\\(I|intValue)).*");

    /** The growth of the stack in slots, plus 4, for each opcode below 200 that has a fixed one. */
    private static final String GROWTH =
            "45555555566555665544456565444444444444444444443434"
                    + "33333232344444444444444444444101011113244444443232"
                    + "32323232323232324444333333323232454533445534344413"
                    + "31133333322222222444444444444444444445444444334433";

    /**
     * A call, or the creation of a lambda or method reference.
     *
     * @param slots the origins of the callee's first local variables, starting with a receiver
     */
    record Call(String owner, String signature, boolean isVirtual, List<String> slots) {}

    final List<Call> calls = new ArrayList<>();
    private final Map<Label, Map<Integer, String>> storedAtLabel = new HashMap<>();
    private Map<Integer, String> stored = new HashMap<>();
    private final Map<Label, List<String>> atLabel = new HashMap<>();
    private List<String> stack = new ArrayList<>();
    private boolean isReachable = true;

    CallSites() {
        super(SpringAsmInfo.ASM_VERSION);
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

    private void grow(int opcode) {
        int growth = GROWTH.charAt(opcode) - '4';
        pop(Math.max(0, -growth));
        push(Math.max(0, growth), UNKNOWN);
    }

    private void replaceTop() {
        push(pop(1).size(), UNKNOWN);
    }

    @Override
    public void visitInsn(int opcode) {
        if (opcode >= Opcodes.DUP && opcode <= Opcodes.DUP2_X2) {
            List<String> copied = pop(opcode < Opcodes.DUP2 ? 1 : 2);
            List<String> below = pop((opcode - Opcodes.DUP) % 3);
            List.of(copied, below, copied).forEach(stack::addAll);
        } else if (opcode == Opcodes.SWAP) {
            List.of(pop(1), pop(1)).forEach(stack::addAll);
        } else if ((opcode >= Opcodes.IRETURN && opcode <= Opcodes.RETURN)
                || opcode == Opcodes.ATHROW) {
            isReachable = false;
        } else {
            grow(opcode);
            if ((opcode >= Opcodes.IALOAD && opcode <= Opcodes.SALOAD)
                    || (opcode >= Opcodes.IADD && opcode <= Opcodes.DCMPG)
                    || opcode == Opcodes.ARRAYLENGTH) {
                replaceTop();
            }
        }
    }

    @Override
    public void visitIntInsn(int opcode, int operand) {
        grow(opcode);
        replaceTop();
    }

    @Override
    public void visitVarInsn(int opcode, int variable) {
        int growth = GROWTH.charAt(opcode) - '4';
        push(Math.max(0, growth), stored.getOrDefault(variable, "#" + variable));
        if (growth < 0) {
            stored.put(variable, pop(-growth).stream().findFirst().orElse(UNKNOWN));
        }
    }

    @Override
    public void visitIincInsn(int variable, int increment) {
        stored.put(variable, UNKNOWN);
    }

    @Override
    public void visitLdcInsn(Object value) {
        push(
                value instanceof Long || value instanceof Double ? 2 : 1,
                value instanceof String text ? "'" + text + "'" : UNKNOWN);
    }

    @Override
    public void visitTypeInsn(int opcode, String type) {
        if (opcode != Opcodes.CHECKCAST) {
            visitIntInsn(opcode, 0);
        }
    }

    @Override
    public void visitMultiANewArrayInsn(String descriptor, int dimensions) {
        pop(dimensions);
        push(1, UNKNOWN);
    }

    @Override
    public void visitFieldInsn(int opcode, String owner, String name, String descriptor) {
        int size = Type.getType(descriptor).getSize();
        switch (opcode) {
            case Opcodes.GETSTATIC -> push(size, UNKNOWN);
            case Opcodes.GETFIELD -> push(size, String.join("", pop(1)) + "." + name);
            case Opcodes.PUTSTATIC -> pop(size);
            default -> pop(size + 1);
        }
    }

    @Override
    public void visitMethodInsn(
            int opcode, String owner, String name, String descriptor, boolean isInterface) {
        boolean isStatic = opcode == Opcodes.INVOKESTATIC;
        List<String> slots =
                pop((Type.getArgumentsAndReturnSizes(descriptor) >> 2) - (isStatic ? 1 : 0));
        calls.add(
                new Call(
                        owner,
                        name + descriptor,
                        !isStatic && opcode != Opcodes.INVOKESPECIAL,
                        slots));
        String result = UNKNOWN;
        if (!slots.isEmpty() && BOXING.matcher(owner + "." + name + descriptor).matches()) {
            result = slots.get(0);
        } else if (!isStatic && slots.size() == 1) {
            result = slots.get(0) + "." + property(name);
        }
        push(Type.getReturnType(descriptor).getSize(), result);
    }

    @Override
    public void visitInvokeDynamicInsn(
            String name, String descriptor, Handle factory, Object... arguments) {
        List<String> captured = pop((Type.getArgumentsAndReturnSizes(descriptor) >> 2) - 1);
        for (Object argument : arguments) {
            if (argument instanceof Handle to) {
                boolean isVirtual =
                        to.getTag() == Opcodes.H_INVOKEVIRTUAL
                                || to.getTag() == Opcodes.H_INVOKEINTERFACE;
                calls.add(
                        new Call(to.getOwner(), to.getName() + to.getDesc(), isVirtual, captured));
            }
        }
        push(Type.getReturnType(descriptor).getSize(), UNKNOWN);
    }

    @Override
    public void visitJumpInsn(int opcode, Label target) {
        grow(opcode);
        flowTo(target);
        isReachable = opcode != Opcodes.GOTO;
    }

    @Override
    public void visitTableSwitchInsn(int min, int max, Label other, Label... cases) {
        visitLookupSwitchInsn(other, null, cases);
    }

    @Override
    public void visitLookupSwitchInsn(Label other, int @Nullable [] keys, Label[] cases) {
        pop(1);
        List.of(cases).forEach(this::flowTo);
        visitJumpInsn(Opcodes.GOTO, other);
    }

    @Override
    public void visitTryCatchBlock(Label start, Label end, Label handler, @Nullable String type) {
        atLabel.put(handler, new ArrayList<>(List.of(UNKNOWN)));
    }

    @Override
    public void visitLabel(Label label) {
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
