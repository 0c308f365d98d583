package dev.lockstep.raft.runtime.loop;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.lang.invoke.MethodHandles;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import org.slf4j.LoggerFactory;

/**
 * Makes a thread that is nearly out of stack overflow before a call changes any state.
 *
 * <p>The check calls a method with 32 KiB of unused local variables. The JVM verifies on entry that
 * such a frame fits, also in compiled code, which must be able to fall back to the interpreter.
 * There it costs one store per page, whereas recursing to the same depth would cost more than the
 * call that it protects. The method is generated because its source would have to declare thousands
 * of variables.
 */
final class StackReserve {
    /** Slots of 8 bytes: enough for a call that also has to load classes and link lambdas. */
    private static final int LOCALS = 4096;

    /**
     * Makes a method too long to inline. Inlining would move the check to the entry of some caller,
     * outside the handler that expects the overflow.
     */
    private static final int PADDING_BYTES = 400;

    private static final Consumer<Object> LARGE_FRAME = generateOrSkip(StackReserve::define);

    /** Volatile, so that the compiler cannot prove it non-null and remove the method's body. */
    private static volatile Object argument = new Object();

    private StackReserve() {}

    /** Throws {@link StackOverflowError} unless the reserve is free. */
    static void check() {
        LARGE_FRAME.accept(argument);
    }

    /** Returns the generated check, or one that does nothing if the runtime cannot generate it. */
    static Consumer<Object> generateOrSkip(Callable<Consumer<Object>> generator) {
        try {
            return generator.call();
        } catch (Exception | Error e) { // a runtime without class definition may throw any Error
            LoggerFactory.getLogger(StackReserve.class)
                    .warn(
                            "Cannot generate the class that checks a caller's free stack: {}. A"
                                    + " thread that overflows its stack inside a Lockstep call will"
                                    + " stop the host as if it had crashed. Acknowledged writes stay"
                                    + " safe. Do not call Lockstep from deep recursion",
                            e.toString());
            return unused -> {};
        }
    }

    @SuppressWarnings("unchecked") // the generated class implements Consumer
    private static Consumer<Object> define() throws IOException, ReflectiveOperationException {
        Class<?> type = MethodHandles.lookup().defineHiddenClass(classFile(), true).lookupClass();
        return (Consumer<Object>) type.getConstructor().newInstance();
    }

    /** Returns a consumer that calls {@code getClass} on its argument (JVMS, chapter 4). */
    private static byte[] classFile() throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        out.writeInt(0xCAFEBABE);
        shorts(out, 0, 61, 18); // Java 17, constants 1 to 17
        String[] texts = {
            StackReserve.class.getName().replace('.', '/') + "Frame", // 1
            "java/lang/Object",
            "java/util/function/Consumer",
            "<init>", // 4
            "()V",
            "accept", // 6
            "(Ljava/lang/Object;)V",
            "getClass", // 8
            "()Ljava/lang/Class;",
            "Code" // 10
        };
        for (String text : texts) {
            out.writeByte(1);
            out.writeUTF(text);
        }
        // 11 to 13: the classes; 14 and 15: names and types; 16 and 17: the methods of Object
        int[][] constants = {
            {7, 1}, {7, 2}, {7, 3}, {12, 4, 5}, {12, 8, 9}, {10, 12, 14}, {10, 12, 15}
        };
        for (int[] constant : constants) {
            out.writeByte(constant[0]);
            for (int i = 1; i < constant.length; i++) {
                out.writeShort(constant[i]);
            }
        }
        shorts(out, 0x31, 11, 12, 1, 13, 0, 2); // public final, one interface, two methods
        method(out, 4, 1, 0x2a, 0xb7, 0, 16, 0xb1); // aload_0, invokespecial, return
        method(out, 6, LOCALS, 0x2b, 0xb6, 0, 17, 0x57, 0xb1); // aload_1, invokevirtual, pop
        shorts(out, 0); // no attributes
        return bytes.toByteArray();
    }

    /** Writes a public method whose descriptor is the constant after its name. */
    private static void method(DataOutputStream out, int name, int locals, int... code)
            throws IOException {
        shorts(out, 1, name, name + 1, 1, 10);
        out.writeInt(12 + PADDING_BYTES + code.length);
        shorts(out, 1, locals);
        out.writeInt(PADDING_BYTES + code.length);
        out.write(new byte[PADDING_BYTES]); // nop
        for (int each : code) {
            out.writeByte(each);
        }
        shorts(out, 0, 0); // no handlers, no attributes
    }

    private static void shorts(DataOutputStream out, int... values) throws IOException {
        for (int value : values) {
            out.writeShort(value);
        }
    }
}
