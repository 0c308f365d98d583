package dev.lockstep.raft.spring;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.diagnostics.FailureAnalyzer;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.io.support.SpringFactoriesLoader;

@Tag("slow")
class StartFailureAnalyzerTest {
    @TempDir Path directory;

    private static FailureAnalysis analysisOf(ApplicationContextRunner application) {
        FailureAnalyzer registered =
                SpringFactoriesLoader.forDefaultResourceLocation()
                        .load(FailureAnalyzer.class, (type, name, failure) -> {})
                        .stream()
                        .filter(StartFailureAnalyzer.class::isInstance)
                        .findAny()
                        .orElseThrow();
        AtomicReference<Throwable> failure = new AtomicReference<>();
        application.run(context -> failure.set(context.getStartupFailure()));
        assertThat(failure.get()).isNotNull();
        return registered.analyze(failure.get());
    }

    @Test
    void mistakeInAPropertyIsReportedByItself() {
        FailureAnalysis analysis =
                analysisOf(Applications.in(directory).withPropertyValues("lockstep.peerz=n1"));

        assertThat(analysis.getDescription())
                .startsWith("Lockstep cannot start: ")
                .contains("peerz")
                .doesNotContain("bean");
    }

    @Test
    void directoryThatIsInUseIsReportedByItself() {
        Applications.in(directory)
                .run(
                        running ->
                                assertThat(analysisOf(Applications.in(directory)).getDescription())
                                        .startsWith("Lockstep cannot start: DIRECTORY_LOCKED"));
    }

    @Test
    void applicationsOwnExceptionKeepsItsStackTrace() {
        RaftHostCustomizer failing = builder -> Integer.parseInt("not a number");

        assertThat(
                        analysisOf(
                                Applications.in(directory)
                                        .withBean(RaftHostCustomizer.class, () -> failing)))
                .isNull();
    }
}
