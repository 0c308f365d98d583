package dev.lockstep.raft.testkit.cluster;

import dev.lockstep.raft.testkit.check.SafetyBreach;
import dev.lockstep.raft.testkit.diagnosis.Finding;
import java.lang.reflect.AnnotatedElement;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.ExtensionConfigurationException;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;
import org.junit.platform.commons.support.AnnotationSupport;

/**
 * Creates, injects and closes the clusters of {@link RaftClusterTest}, which registers this
 * extension.
 */
final class RaftClusterExtension
        implements ParameterResolver,
                TestExecutionExceptionHandler,
                AfterTestExecutionCallback,
                AfterEachCallback,
                AfterAllCallback {
    private static final ExtensionContext.Namespace CLUSTERS =
            ExtensionContext.Namespace.create(RaftClusterExtension.class);

    /** The nearest annotation and the annotated element, which has one cluster at a time. */
    private record Declaration(AnnotatedElement by, RaftClusterTest cluster) {}

    /** Scopes constructor parameters to a single test, like method parameters. */
    @Override
    public ExtensionContextScope getTestInstantiationExtensionContextScope(ExtensionContext root) {
        return ExtensionContextScope.TEST_METHOD;
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return parameter.getParameter().getType() == RaftCluster.class;
    }

    /** Returns the cluster of the test or its class, creating one if necessary. */
    @Override
    public RaftCluster resolveParameter(ParameterContext parameter, ExtensionContext context) {
        Declaration wanted = wanted(context);
        ExtensionContext.Store store = context.getStore(CLUSTERS);
        RaftCluster cluster = store.get(wanted.by(), RaftCluster.class);
        if (cluster == null) {
            cluster = make(wanted.cluster(), context);
            store.put(wanted.by(), cluster);
        }
        return cluster;
    }

    private static Declaration wanted(ExtensionContext context) {
        for (Optional<ExtensionContext> at = Optional.of(context);
                at.isPresent();
                at = at.get().getParent()) {
            AnnotatedElement element = at.get().getElement().orElse(null);
            Optional<RaftClusterTest> found =
                    AnnotationSupport.findAnnotation(element, RaftClusterTest.class);
            if (element != null && found.isPresent()) {
                return new Declaration(element, found.get());
            }
        }
        throw new ExtensionConfigurationException(
                "a test with a RaftCluster as a parameter needs @RaftClusterTest on its method or"
                        + " its class");
    }

    private static RaftCluster make(RaftClusterTest wanted, ExtensionContext context) {
        if (wanted.seed() != 0 && !wanted.simulated()) {
            throw new ExtensionConfigurationException(
                    "@RaftClusterTest has a seed, which requires a simulated cluster:"
                            + " add simulated = true, or remove the seed");
        }
        try {
            return wanted.simulated()
                    ? RaftCluster.simulated(wanted.nodes(), seed(wanted, context))
                    : RaftCluster.real(wanted.nodes());
        } catch (IllegalArgumentException e) {
            throw new ExtensionConfigurationException("@RaftClusterTest: " + e.getMessage(), e);
        }
    }

    private static long seed(RaftClusterTest wanted, ExtensionContext context) {
        return wanted.seed() != 0
                ? wanted.seed()
                : 1 + Integer.toUnsignedLong(context.getUniqueId().hashCode());
    }

    /** Puts the cause first if experiments show why the replicas of a simulated cluster differ. */
    @Override
    public void handleTestExecutionException(ExtensionContext context, Throwable failure)
            throws Throwable {
        RaftCluster used = clusterOf(context);
        throw used == null ? failure : explained(used, failure);
    }

    private static Throwable explained(RaftCluster used, Throwable failure) {
        for (ReplicatedGroup<?> group : used.groups()) {
            try {
                Finding finding = group.diagnose(isBreach(failure));
                if (finding != null) {
                    return new AssertionError(finding.text(), failure);
                }
            } catch (RuntimeException e) {
                failure.addSuppressed(e); // from the test's factory or view
            }
        }
        return failure;
    }

    private static boolean isBreach(@Nullable Throwable failure) {
        return failure != null && (failure instanceof SafetyBreach || isBreach(failure.getCause()));
    }

    /** Checks snapshots before {@code @AfterEach} methods release what the state machines use. */
    @Override
    public void afterTestExecution(ExtensionContext context) {
        RaftCluster used = clusterOf(context);
        if (used != null) {
            if (context.getExecutionException().isEmpty() && used.deferredFailures().isEmpty()) {
                used.groups().forEach(ReplicatedGroup::trySnapshot);
            }
            used.snapshots().assertNoneFailed();
        }
    }

    private static @Nullable RaftCluster clusterOf(ExtensionContext context) {
        return context.getStore(CLUSTERS).get(wanted(context).by(), RaftCluster.class);
    }

    @Override
    public void afterEach(ExtensionContext context) {
        end(context);
    }

    @Override
    public void afterAll(ExtensionContext context) {
        end(context);
    }

    /** Reports the cluster's problems, and closes it if this context created it. */
    private static void end(ExtensionContext context) {
        Declaration wanted = wanted(context);
        ExtensionContext.Store store = context.getStore(CLUSTERS);
        RaftCluster used = store.get(wanted.by(), RaftCluster.class);
        if (used == null) {
            return;
        }
        Throwable failure = context.getExecutionException().orElse(null);
        List<String> complaints = used.deferredFailures();
        if (failure == null && !complaints.isEmpty()) {
            failure = explained(used, new AssertionError(String.join("; ", complaints)));
        }
        if (failure != null) {
            used.keepFiles();
            failure.addSuppressed(new Diagnostics(evidence(used, complaints)));
        }
        // A cluster shared by the class stays open until the class finishes.
        if (store.remove(wanted.by()) != null) {
            close(used, failure);
        }
        if (failure instanceof AssertionError own && context.getExecutionException().isEmpty()) {
            throw own;
        }
    }

    private static void close(RaftCluster used, @Nullable Throwable failure) {
        try {
            used.close();
        } catch (RuntimeException e) {
            if (failure == null) {
                throw e;
            }
            failure.addSuppressed(e); // the test's own failure takes precedence
        }
    }

    private static String evidence(RaftCluster used, List<String> complaints) {
        return Stream.concat(complaints.stream(), Stream.of(used.diagnostics()))
                .collect(Collectors.joining("; "));
    }

    /** Attaches diagnostics to a failure's stack trace. */
    private static final class Diagnostics extends Exception {
        private static final long serialVersionUID = 1;

        Diagnostics(String where) {
            super(where, null, false, false);
        }
    }
}
