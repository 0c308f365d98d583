package dev.lockstep.raft.spring;

import dev.lockstep.raft.model.LogText;
import java.io.IOException;
import java.util.List;
import java.util.regex.Pattern;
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

    private static final Pattern OWN_OR_JDK =
            Pattern.compile("^(dev\\.lockstep\\.raft|java|jdk)\\.");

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

    /** Returns whether the library has thrown it, in a call that Spring made of the starter. */
    private static boolean isRefusal(Throwable thrown) {
        if (!(thrown instanceof IllegalArgumentException
                || thrown instanceof IllegalStateException
                || thrown instanceof IOException)) {
            return false;
        }
        List<String> classes =
                Stream.of(thrown.getStackTrace()).map(StackTraceElement::getClassName).toList();
        List<String> inner = classes.stream().takeWhile(OWN_OR_JDK.asPredicate()).toList();
        return inner.stream().anyMatch(name -> name.startsWith(STARTER))
                && inner.get(0).startsWith(LIBRARY)
                && inner.size() < classes.size()
                && classes.get(inner.size()).startsWith("org.springframework.");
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
