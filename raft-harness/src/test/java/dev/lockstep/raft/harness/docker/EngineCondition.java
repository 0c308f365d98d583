package dev.lockstep.raft.harness.docker;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Skips a test class without a Docker engine, or fails it if lockstep.docker.required is set. */
final class EngineCondition implements ExecutionCondition {
    @Override
    public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
        Optional<String> reason = DockerBackend.unavailable();
        if (reason.isEmpty()) {
            return ConditionEvaluationResult.enabled("an engine is running");
        }
        if (Boolean.getBoolean("lockstep.docker.required")) {
            throw new IllegalStateException(reason.get());
        }
        // The build redirects System.err to a file.
        new PrintStream(new FileOutputStream(FileDescriptor.err), true, StandardCharsets.UTF_8)
                .println("skipped: " + context.getDisplayName() + " needs a Docker engine");
        return ConditionEvaluationResult.disabled(reason.get());
    }
}
