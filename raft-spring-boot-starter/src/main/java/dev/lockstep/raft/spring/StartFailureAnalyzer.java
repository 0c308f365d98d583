package dev.lockstep.raft.spring;

import dev.lockstep.raft.model.LogText;
import java.io.IOException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.diagnostics.FailureAnalyzer;

/**
 * Reports a start that Lockstep has refused by its message alone, without Spring's wrappers. An
 * exception of the application's own code keeps its stack trace.
 */
final class StartFailureAnalyzer implements FailureAnalyzer {
    private static final String LIBRARY = "dev.lockstep.raft.";
    private static final String STARTER = StartFailureAnalyzer.class.getPackageName() + ".";

    /** Far above the depth of any context's beans. A chain of causes can have a cycle. */
    private static final int MAX_CAUSES = 100;

    @Override
    public @Nullable FailureAnalysis analyze(Throwable failure) {
        return Stream.iterate(failure, each -> each != null, Throwable::getCause)
                .limit(MAX_CAUSES)
                .filter(StartFailureAnalyzer::isRefusal)
                .findFirst()
                .map(StartFailureAnalyzer::describe)
                .orElse(null);
    }

    /** Returns whether the library has thrown it, with only its own code up to the starter. */
    private static boolean isRefusal(Throwable thrown) {
        if (!(thrown instanceof IllegalArgumentException
                || thrown instanceof IllegalStateException
                || thrown instanceof IOException)) {
            return false;
        }
        StackTraceElement[] frames = thrown.getStackTrace();
        return frames.length > 0
                && frames[0].getClassName().startsWith(LIBRARY)
                && Stream.of(frames)
                        .map(StackTraceElement::getClassName)
                        .takeWhile(name -> name.startsWith(LIBRARY) || name.startsWith("java."))
                        .anyMatch(name -> name.startsWith(STARTER));
    }

    private static FailureAnalysis describe(Throwable refusal) {
        return new FailureAnalysis(
                "Lockstep cannot start: " + LogText.reason(refusal),
                refusal instanceof IOException
                        ? "Correct the directory, file or address that is named above."
                        : "Correct the lockstep.* property or the bean that is named above.",
                refusal);
    }
}
