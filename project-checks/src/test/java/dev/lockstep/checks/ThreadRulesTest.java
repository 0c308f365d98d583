package dev.lockstep.checks;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaCodeUnitAccess;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.Timer;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks how the modules that run in an application's JVM obtain and use threads. */
@Tag("slow")
class ThreadRulesTest {
    private static final Set<String> PROGRAMS = Set.of("raft-cli", "raft-harness");
    private static List<JavaCodeUnitAccess<?>> calls = List.of();

    @BeforeAll
    static void importLibraries() throws IOException {
        List<Path> folders =
                PublishedModules.folders().stream()
                        .filter(module -> !PROGRAMS.contains(module.getFileName().toString()))
                        .map(module -> module.resolve("target/classes"))
                        .toList();
        calls =
                new ClassFileImporter()
                        .importPaths(folders).stream()
                                .flatMap(type -> type.getCodeUnitAccessesFromSelf().stream())
                                .toList();
        assertThat(calls).isNotEmpty();
    }

    @AfterAll
    static void releaseClasses() {
        calls = List.of();
    }

    /** A thread outlives the request that starts it, and then serves other callers. */
    @Test
    void noThreadInheritsThreadLocals() {
        assertThat(find(call -> createsInheritingThreads(call) && !isFrom(call, ".raft.testkit.")))
                .isNotEmpty()
                .allMatch(call -> call.contains("(NetworkThreads.java:"));
    }

    @Test
    void nothingRunsInTheCommonPool() {
        assertThat(find(ThreadRulesTest::usesCommonPool)).isEmpty();
    }

    /** The default {@code SecureRandom} reads a file, and {@code randomUUID} uses it. */
    @Test
    void networkCodeDrawsUnpredictableValuesOnlyFromNonces() {
        assertThat(find(call -> usesSecureRandom(call) && isFromNetworkCode(call)))
                .isNotEmpty()
                .allMatch(call -> call.contains("(Nonces.java:"));
    }

    private static boolean createsInheritingThreads(JavaCodeUnitAccess<?> call) {
        JavaClass owner = call.getTargetOwner();
        if (owner.isEquivalentTo(Executors.class)) {
            return call.getName().matches("new.*|.*ThreadFactory")
                    && !takes(call, ThreadFactory.class);
        }
        if (!call.getName().equals("<init>")) {
            return false;
        }
        if (owner.isEquivalentTo(Thread.class)) {
            return !takes(call, boolean.class);
        }
        if (owner.isEquivalentTo(ThreadPoolExecutor.class)
                || owner.isEquivalentTo(ScheduledThreadPoolExecutor.class)
                || owner.getName().matches("io\\.netty\\..*(EventLoop|EventExecutor)Group")) {
            return !takes(call, ThreadFactory.class);
        }
        return owner.isEquivalentTo(Timer.class)
                || owner.getSimpleName().matches("DefaultThreadFactory|FastThreadLocalThread");
    }

    private static boolean usesCommonPool(JavaCodeUnitAccess<?> call) {
        String name = call.getName();
        if (call.getTargetOwner().isAssignableTo(CompletionStage.class)) {
            // An override only passes on the application's own choice.
            return name.matches(".*Async|delayedExecutor")
                    && !takes(call, Executor.class)
                    && !call.getOrigin().getName().equals(name);
        }
        return call.getTargetOwner().getName().startsWith("java.")
                && name.matches("commonPool|parallel.*");
    }

    private static boolean usesSecureRandom(JavaCodeUnitAccess<?> call) {
        return call.getTargetOwner().getSimpleName().equals("SecureRandom")
                || (call.getTargetOwner().isEquivalentTo(UUID.class)
                        && call.getName().equals("randomUUID"));
    }

    private static boolean isFromNetworkCode(JavaCodeUnitAccess<?> call) {
        return Stream.of(".raft.transport.", ".raft.client.", ".raft.admin.", ".raft.coordination.")
                .anyMatch(part -> isFrom(call, part));
    }

    private static boolean isFrom(JavaCodeUnitAccess<?> call, String partOfName) {
        return call.getOriginOwner().getName().contains(partOfName);
    }

    private static boolean takes(JavaCodeUnitAccess<?> call, Class<?> parameter) {
        return call.getTarget().getRawParameterTypes().stream()
                .anyMatch(type -> type.isEquivalentTo(parameter));
    }

    private static List<String> find(Predicate<JavaCodeUnitAccess<?>> condition) {
        return calls.stream().filter(condition).map(call -> call.getDescription()).toList();
    }
}
