package dev.lockstep.examples.kv;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Runs the Kubernetes rollout script against a fake {@code kubectl}. */
@DisabledOnOs(OS.WINDOWS)
@Tag("slow")
class RolloutScriptTest {
    private static final Path SCRIPT = Path.of("../../deploy/kubernetes/rollout.sh");
    private static final String READY = "true,True,";
    private static final String UNREADY = "true,False,";
    private static final String CRASHED = "false,False,";
    private static final String RECOVERING = "false,False,,,,start-time";

    @TempDir private Path directory;
    private List<String> arguments = List.of("lockstep.jar");

    @BeforeEach
    void threeReadyPodsAreOutdated() throws IOException {
        Files.createDirectory(directory.resolve("bin"));
        Files.createDirectory(directory.resolve("pods"));
        install("kubectl", Files.readString(Path.of("src/test/resources/fake-kubectl.sh")));
        install("sleep", "#!/bin/sh");
        write("lockstep.jar", "jar");
        write("set", "prod,OnDelete,2,2,new,3,0");
        write("replacement", "new," + READY);
        Files.createFile(directory.resolve("log"));
        for (String pod : List.of("kv-0", "kv-1", "kv-2")) {
            pod(pod, "old," + READY);
        }
    }

    @Test
    void checksAndEvictsEachPodOnce() throws Exception {
        run(0, "All 3 pods are ready at revision new");
        run(0, "All 3 pods are ready at revision new");
        assertThat(log())
                .isEqualTo("check kv-2,evict kv-2,check kv-1,evict kv-1,check kv-0,evict kv-0");
    }

    @Test
    void stopsNoPodWhileAnotherIsDown() throws Exception {
        pod("kv-0", "new," + CRASHED);
        refuses("not ready: kv-0");
        pod("kv-0", "new," + READY + "deletion-time");
        refuses("kv-0 is terminating");
        Files.delete(directory.resolve("pods/kv-0"));
        refuses("2 pods exist, not 3");
        pod("kv-0", "old," + UNREADY);
        pod("kv-1", "old," + UNREADY);
        refuses("not ready: kv-0 kv-1");
    }

    @Test
    void replacesACrashedOutdatedPodFirst() throws Exception {
        pod("kv-0", "old," + CRASHED);
        run(0, "All 3 pods");
        assertThat(log()).isEqualTo("evict kv-0,check kv-2,evict kv-2,check kv-1,evict kv-1");
    }

    @Test
    void brokenTemplateStopsOnePodAndCanBeRolledBack() throws Exception {
        write("replacement", "new," + CRASHED);
        run(1, "not ready: kv-2");
        assertThat(log()).isEqualTo("check kv-2,evict kv-2");

        write("set", "prod,OnDelete,3,3,old,3,0");
        write("replacement", "old," + READY);
        pod("kv-2", "new," + CRASHED);
        run(0, "All 3 pods are ready at revision old");
        assertThat(log()).isEqualTo("check kv-2,evict kv-2,evict kv-2");
    }

    @Test
    void isolatedPodIsRolledBackUnlessTheOthersNeedIt() throws Exception {
        write("set", "prod,OnDelete,3,3,old,3,0");
        write("replacement", "old," + READY);
        pod("kv-2", "new," + UNREADY);
        write("isolated-kv-2", "");
        Path unsafe = write("unsafe", "");
        refuses("its leader cannot be asked");

        Files.delete(unsafe);
        run(0, "All 3 pods are ready at revision old");
        assertThat(log()).endsWith("check kv-2,evict kv-2");
    }

    @Test
    void adminEndpointStillGivesTheVerdictThatTheScriptLooksFor() throws IOException {
        Path source =
                Path.of(
                        "../../extensions/raft-admin/src/main/java/dev/lockstep/raft/admin/cluster");
        assertThat(source.resolve("ClusterSafety.java"))
                .content()
                .contains("\"no known group needs it");
    }

    @Test
    void podsThatLackANewClaimAreReplacedInAscendingOrder() throws Exception {
        write("set", "prod,OnDelete,2,2,new,3,0,data backups");
        for (String pod : List.of("kv-0", "kv-1", "kv-2")) {
            pod(pod, "old," + READY + ",data token tmp");
        }
        run(0, "All 3 pods are ready at revision new");
        assertThat(log())
                .isEqualTo("check kv-0,evict kv-0,check kv-1,evict kv-1,check kv-2,evict kv-2");
    }

    @Test
    void keepsAPodThatTheQuorumNeedsWhateverItsReadiness() throws Exception {
        write("unsafe", "");
        refuses("does not report kv-2 as safe to stop");
        pod("kv-1", "old," + UNREADY);
        refuses("does not report kv-1 as safe to stop");
    }

    @Test
    void replacesHaltedPodsUntilTheyHaveAQuorum() throws Exception {
        halt("kv-0", "kv-1", "kv-2");
        run(0, "All 3 pods are ready at revision new");
        assertThat(log()).isEqualTo("delete kv-0,delete kv-1,check kv-2,evict kv-2");
    }

    @Test
    void keepsAnUnreadyPodThatHasNotHaltedUntilTheOthersAreReady() throws Exception {
        pod("kv-0", "old," + UNREADY);
        halt("kv-1", "kv-2");
        run(0, "All 3 pods are ready at revision new");
        assertThat(log()).isEqualTo("delete kv-1,delete kv-2,check kv-0,evict kv-0");
    }

    @Test
    void keepsAHaltedPodThatAnotherGroupNeeds() throws Exception {
        halt("kv-0", "kv-1", "kv-2");
        write("unsafe", "");
        refuses("not ready: kv-0 kv-1 kv-2");
    }

    @Test
    void fixThatCannotStartStopsOneHaltedPod() throws Exception {
        halt("kv-0", "kv-1", "kv-2");
        write("replacement", "new," + CRASHED);
        run(1, "not ready: kv-0 kv-1 kv-2");
        assertThat(log()).isEqualTo("delete kv-0");
    }

    @Test
    void replacesThePodsOfAnInstallationThatNeverStarted() throws Exception {
        pods("old," + CRASHED, "kv-0", "kv-1", "kv-2");
        run(0, "All 3 pods are ready at revision new");
        assertThat(log()).isEqualTo("delete kv-0,delete kv-1,delete kv-2");
    }

    @Test
    void replacesARunningPodIfTooFewRunForAQuorum() throws Exception {
        pod("kv-0", "old," + UNREADY);
        pods("old," + CRASHED, "kv-1", "kv-2");
        run(0, "All 3 pods are ready at revision new");
        assertThat(log()).isEqualTo("delete kv-0,delete kv-1,delete kv-2");
    }

    @Test
    void keepsAMajorityThatIsRecoveringItsLogs() throws Exception {
        pods("old," + RECOVERING, "kv-0", "kv-1", "kv-2");
        refuses("If the cluster has never served, run: kubectl -n prod delete pod kv-0 kv-1 kv-2");
        pod("kv-2", "old," + CRASHED);
        run(1, "not ready: kv-0 kv-1 kv-2");
        assertThat(log()).isEqualTo("delete kv-2");
    }

    @Test
    void givesNewPodsMinReadySecondsToStart() throws Exception {
        write("set", "prod,OnDelete,2,2,new,3,10");
        pods("old," + CRASHED, "kv-0", "kv-1", "kv-2");
        refuses("not ready: kv-0 kv-1 kv-2");
    }

    @Test
    void correctionThatCannotStartEitherIsNotDeletedAgain() throws Exception {
        pods("old," + CRASHED, "kv-0", "kv-1", "kv-2");
        write("replacement", "new," + CRASHED);
        run(1, "The rollout is incomplete");
        assertThat(log()).isEqualTo("delete kv-0,delete kv-1,delete kv-2");
    }

    @Test
    void replacementsThatAreNotScheduledAreCreatedAgainOnce() throws Exception {
        pods("old," + CRASHED, "kv-0", "kv-1", "kv-2");
        write("replacement", "new,,,");
        run(1, "The rollout is incomplete");
        assertThat(log().split(","))
                .hasSize(6)
                .containsOnly("delete kv-0", "delete kv-1", "delete kv-2");
    }

    @Test
    void brokenTemplateDoesNotSpreadWhileASecondPodIsDown() throws Exception {
        pod("kv-0", "new," + CRASHED);
        pod("kv-1", "old," + CRASHED);
        pod("kv-2", "old," + UNREADY);
        refuses("not ready: kv-0 kv-1 kv-2");
    }

    private void pods(String fields, String... names) throws IOException {
        for (String name : names) {
            pod(name, fields);
        }
    }

    private void halt(String... pods) throws IOException {
        for (String pod : pods) {
            pod(pod, "old," + UNREADY);
            write("halted-" + pod, "");
        }
    }

    @Test
    void needsTheDisruptionBudget() throws Exception {
        write("refuse", "");
        refuses("the eviction of kv-2 was refused");
        Files.move(directory.resolve("refuse"), directory.resolve("no-budget"));
        refuses("disruption budget");
    }

    @Test
    void waitsForTheController() throws Exception {
        write("set", "prod,OnDelete,2,1,old,3,0");
        refuses("has not seen the latest change");
    }

    @Test
    void countsMinReadySecondsItself() throws Exception {
        write("set", "prod,OnDelete,2,2,new,3,10");
        refuses("minReadySeconds");
        write("set", "prod,OnDelete,2,2,new,3,5");
        Path flapping = write("flapping", "");
        refuses("minReadySeconds");
        Files.delete(flapping);
        run(0, "All 3 pods");
    }

    @Test
    void usesTheCommandOfTheImageOrAsksForTheJar() throws Exception {
        arguments = List.of();
        Path oldImage = write("old-image", "");
        refuses("has no lockstep command");
        Files.delete(oldImage);
        run(0, "All 3 pods");
    }

    @Test
    void waitsForTheWitnessAndReplacesIt() throws Exception {
        write("witness-set", "prod,OnDelete,2,2,new,1,0");
        pod("kv-witness-0", "new," + CRASHED);
        refuses("not ready: kv-witness-0");
        pod("kv-witness-0", "old," + READY);
        run(0, "All 4 pods");
        assertThat(log()).endsWith("evict kv-0,check kv-witness-0,evict kv-witness-0");
    }

    @Test
    void refusesAnUnknownReleaseOrAMissingJar() throws Exception {
        arguments = List.of("--release", "shop");
        refuses("The StatefulSet shop does not exist");
        arguments = List.of("missing.jar");
        run(2, "usage:");
    }

    @Test
    void everyCallNamesTheGivenNamespace() throws Exception {
        arguments = List.of("--namespace", "prod");
        write("namespace", "prod");
        run(0, "All 3 pods");
        assertThat(log()).doesNotContain("unexpected");
    }

    @Test
    void refusesARollingUpdate() throws Exception {
        write("set", "prod,RollingUpdate,2,2,new,3,0");
        refuses("Change it to OnDelete");
    }

    private void refuses(String reason) throws Exception {
        run(1, reason);
        assertThat(log()).doesNotContain("evict", "delete", "unexpected");
    }

    private void run(int exitCode, String message) throws Exception {
        Path output = directory.resolve("output");
        ProcessBuilder builder =
                new ProcessBuilder(SCRIPT.toAbsolutePath().toString())
                        .directory(directory.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(output.toFile());
        builder.command().addAll(arguments);
        builder.environment().put("PATH", directory.resolve("bin") + ":" + System.getenv("PATH"));
        builder.environment().put("ATTEMPTS", "2");
        Process process = builder.start();
        try {
            assertThat(process.waitFor(1, TimeUnit.MINUTES)).isTrue();
        } finally {
            process.destroyForcibly();
        }
        assertThat(Files.readString(output)).contains(message);
        assertThat(process.exitValue()).isEqualTo(exitCode);
    }

    private String log() throws IOException {
        return String.join(",", Files.readAllLines(directory.resolve("log")));
    }

    private void pod(String name, String fields) throws IOException {
        write("pods/" + name, name + ",uid-" + name + "," + fields);
    }

    private void install(String command, String script) throws IOException {
        assertThat(write("bin/" + command, script).toFile().setExecutable(true)).isTrue();
    }

    private Path write(String file, String line) throws IOException {
        return Files.writeString(directory.resolve(file), line + "\n");
    }
}
