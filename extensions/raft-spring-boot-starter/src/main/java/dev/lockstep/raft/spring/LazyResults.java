package dev.lockstep.raft.spring;

import java.util.Arrays;
import java.util.Set;
import java.util.function.Supplier;
import org.springframework.core.ReactiveAdapterRegistry;

/** Recognizes the types of results whose work can go on after the method has returned. */
final class LazyResults {
    /** By name, because most of these libraries are optional. Their subtypes are lazy too. */
    private static final Set<String> NAMES =
            Set.of(
                    "java.util.Iterator",
                    "java.util.concurrent.Callable",
                    "java.util.concurrent.CompletionStage",
                    "java.util.concurrent.Flow$Publisher",
                    "java.util.concurrent.Future",
                    "java.util.stream.BaseStream",
                    "io.vertx.core.Future",
                    "kotlin.sequences.Sequence",
                    "kotlinx.coroutines.Job",
                    "kotlinx.coroutines.flow.Flow",
                    "org.reactivestreams.Publisher",
                    "org.springframework.web.context.request.async.DeferredResult",
                    "org.springframework.web.context.request.async.WebAsyncTask",
                    "org.springframework.web.servlet.mvc.method.annotation.ResponseBodyEmitter",
                    "org.springframework.web.servlet.mvc.method.annotation.StreamingResponseBody");

    private static final ClassValue<Boolean> LAZY =
            new ClassValue<>() {
                @Override
                protected Boolean computeValue(Class<?> type) {
                    return NAMES.contains(type.getName())
                            || ReactiveAdapterRegistry.getSharedInstance().getAdapter(type) != null
                            || (type.getSuperclass() != null && get(type.getSuperclass()))
                            || Arrays.stream(type.getInterfaces()).anyMatch(this::get);
                }
            };

    private LazyResults() {}

    static boolean isLazy(Class<?> type) {
        // Plain values implement these two as well, so their subtypes do not count.
        return type == Supplier.class || type == Runnable.class || LAZY.get(type);
    }
}
