package dev.lockstep.raft.spring;

import java.lang.StackWalker.StackFrame;
import java.lang.invoke.MethodType;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.util.ClassUtils;

/**
 * Detects a {@link WithLock} method that another such method has called without a proxy. It would
 * otherwise get the token of its caller's lock. {@link CallsOnThis} cannot see a call from an
 * object to which the bean has passed itself.
 */
final class SelfInvocations {
    private static final StackWalker STACK =
            StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE);

    private static final ClassValue<Set<String>> ANNOTATED =
            new ClassValue<>() {
                @Override
                protected Set<String> computeValue(Class<?> type) {
                    return annotatedSignatures(type);
                }
            };

    private SelfInvocations() {}

    /** Throws if the stack has a second annotated method since the last interception. */
    static void check() {
        List<StackFrame> calls =
                STACK.walk(
                        frames ->
                                frames.takeWhile(frame -> !isInterceptor(frame))
                                        .filter(SelfInvocations::isAnnotated)
                                        .toList());
        LockedMethod holder = LockInterceptor.currentMethod();
        for (int i = calls.size() - 1; i > 0; i--) {
            StackFrame callee = calls.get(i - 1);
            StackFrame caller = calls.get(i);
            LockedMethod covered = holder.covered(callee.getMethodName());
            // A call of the same method in a superclass or a delegate continues the locked call.
            if (covered != null) {
                holder = covered;
            } else if (!callee.getMethodName().equals(caller.getMethodName())
                    || callee.getDeclaringClass() == caller.getDeclaringClass()) {
                throw new IllegalStateException(
                        "the @WithLock method "
                                + callee.getClassName()
                                + "."
                                + callee.getMethodName()
                                + " has not taken its lock, because "
                                + caller.getMethodName()
                                + " called it without its proxy. Call it on an injected bean");
            }
        }
    }

    private static boolean isInterceptor(StackFrame frame) {
        return frame.getDeclaringClass() == LockInterceptor.class;
    }

    private static boolean isAnnotated(StackFrame frame) {
        return !frame.getClassName().contains(ClassUtils.CGLIB_CLASS_SEPARATOR)
                && ANNOTATED
                        .get(frame.getDeclaringClass())
                        .contains(frame.getMethodName() + frame.getDescriptor());
    }

    private static Set<String> annotatedSignatures(Class<?> type) {
        try {
            return Arrays.stream(type.getDeclaredMethods())
                    .filter(method -> !method.isBridge())
                    .filter(method -> AnnotatedElementUtils.hasAnnotation(method, WithLock.class))
                    .map(SelfInvocations::signature)
                    .collect(Collectors.toUnmodifiableSet());
        } catch (NoClassDefFoundError e) {
            return Set.of(); // a library's class, whose methods name an optional dependency
        }
    }

    private static String signature(Method method) {
        return method.getName()
                + MethodType.methodType(method.getReturnType(), method.getParameterTypes())
                        .toMethodDescriptorString();
    }
}
