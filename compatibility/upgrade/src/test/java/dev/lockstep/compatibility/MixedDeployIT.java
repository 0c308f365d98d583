package dev.lockstep.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.compatibility.Orders.Types;
import dev.lockstep.compatibility.Profiles.Bug;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Deploys changes of an application while n1 runs the release and n2 runs this version. Then both
 * are killed, n1 is upgraded, and n2 is rolled back. Every check runs on each of the two, with the
 * other as its leader. The third host stays on the release, and votes only where a majority is
 * needed.
 *
 * <p>The checks are:
 *
 * <ul>
 *   <li>Hashes, whole and in parts: equal JSON states are accepted, and a wrong value is found in
 *       each kind of component.
 *   <li>Verdicts: a replica that is held or has halted stays so on the other version, until it is
 *       repaired.
 *   <li>Tables: each version reads the other's composite keys and its records of checked tables.
 * </ul>
 */
class MixedDeployIT {
    private static final List<String> PAIR = List.of("n1", "n2");
    private static final List<String> ALL = List.of("n1", "n2", "n3");
    private static final String USERS = "300";
    private static final String CUSTOMER = "zoë";
    private static final String ACCEPTED = "accepted";
    private static final String HELD = "held";
    private static final String DIVERGED = "STATE_DIVERGED";
    private static final String FAILED = "STATE_MACHINE_FAILED";

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    private MixedCluster cluster;

    @AfterEach
    void stopCluster() throws Exception {
        if (cluster != null) {
            cluster.close();
        }
    }

    @Test
    void harmlessDeploysPassAndFaultyOnesStopAcrossUpgradeAndRollback() throws Exception {
        Version released = Release.version();
        cluster = new MixedCluster(directory, "deploys", DeployHost.class, "n1", "n2", "n3");
        cluster.configure(node -> "proposal-timeout=60s");
        cluster.configure(node -> "heartbeat-interval=250ms"); // saves CPU time
        cluster.configure(node -> "transport.max-backoff=400ms"); // shortens each restart
        cluster.startWithoutWaiting(released, "n3");
        startPair(released, Version.current());
        cluster.host("n3").awaitReply();

        for (String node : PAIR) {
            acceptHarmlessChanges(node);
        }
        Group orders = new Group("orders", PAIR);
        fillTables(orders);
        assertThat(cluster.outputLines())
                .as("false alarms")
                .noneMatch(
                        line -> line.matches(".*(replicas differ|STATE_DIVERGED|STATES_DIFFER).*"));
        for (String node : PAIR) {
            haltByVerdict(node);
            holdForBugs(node);
        }

        cluster.kill("n1", "n2");
        startPair(Version.current(), released);

        assertTablesAreChecked(orders);
        for (String node : PAIR) {
            assertHeldUntilCorrected(node);
            assertHaltedUntilReset(node);
        }
    }

    private void startPair(Version first, Version second) throws Exception {
        cluster.startWithoutWaiting(first, "n1");
        cluster.startWithoutWaiting(second, "n2");
        assertThat(cluster.host("n1").awaitReply())
                .as("the version of Lockstep")
                .isNotEqualTo(cluster.host("n2").awaitReply());
    }

    /** With two voters, only the other version's hash can clear a replica. */
    private void acceptHarmlessChanges(String node) throws Exception {
        Group group = pairOf(node);
        group.openEverywhere(original(Bug.NONE));
        assertThat(group.ask(node, "propose", USERS)).isEqualTo(USERS);
        group.deploy(node, original(Bug.NONE), ACCEPTED);
        group.deploy(node, changed(Bug.NONE), ACCEPTED);
        group.deploy(other(node), original(Bug.NONE), ACCEPTED); // the leader has the new types
    }

    /**
     * A part that the versions name differently is left out silently, so each gets a bug. Either
     * version would leave it out, so each host takes every other bug.
     */
    private void holdForBugs(String node) throws Exception {
        Group group = pairOf(node);
        group.deploy(node, original(Bug.NESTED_SET), HELD);
        List<Bug> bugs = List.copyOf(EnumSet.complementOf(EnumSet.of(Bug.NONE)));
        for (int i = PAIR.indexOf(node); i < bugs.size(); i += PAIR.size()) {
            group.deploy(node, changed(Bug.NONE), ACCEPTED);
            group.deploy(node, changed(bugs.get(i)), HELD);
        }
        // The held replica stores this entry after it has recorded the difference.
        assertThat(group.ask(other(node), "propose", "0")).isEqualTo(USERS);
    }

    private void assertHeldUntilCorrected(String node) throws Exception {
        Group group = pairOf(node);
        group.open(node, changed(Bug.RECURSIVE_TYPE));
        assertThat(group.ask(node, "read", ""))
                .as("held by its record, while the other replica is closed")
                .startsWith("BEHIND");
        group.open(other(node), original(Bug.NONE));
        group.lead(other(node));
        assertThat(group.ask(other(node), "read", "")).isEqualTo(USERS);
        group.await(node, HELD);

        group.deploy(node, changed(Bug.NONE), ACCEPTED);
        assertThat(group.ask(node, "read", "")).isEqualTo(USERS);
    }

    private void haltByVerdict(String node) throws Exception {
        Group group = trioOf(node);
        group.openEverywhere(original(Bug.NONE));
        assertThat(group.ask(node, "propose", USERS)).isEqualTo(USERS);
        group.deploy(node, changed(Bug.NONE), ACCEPTED);
        group.deploy(node, changed(Bug.WIDENED_NUMBER), DIVERGED);
    }

    private void assertHaltedUntilReset(String node) throws Exception {
        Group group = trioOf(node);
        group.open(node, changed(Bug.NONE));
        group.await(node, DIVERGED);
        group.open(other(node), original(Bug.NONE));
        group.await(other(node), ACCEPTED);
        cluster.lockstep("reset", node, "--group", group.name);
        group.await(node, ACCEPTED);
        assertThat(group.ask(node, "read", "")).isEqualTo(USERS);
    }

    /** Leaves one batch in each store's files, and one in the log. */
    private void fillTables(Group group) throws Exception {
        group.openEverywhere(orders(Types.ORIGINAL));
        assertThat(group.ask("n1", "propose", CUSTOMER)).isEqualTo("1");
        for (String node : PAIR) {
            // A follower can get the leader's result before it has applied the command itself.
            assertThat(group.ask(node, "read", CUSTOMER)).isEqualTo("1");
            group.deploy(node, orders(Types.ORIGINAL), ACCEPTED); // closing syncs the store
        }
        assertThat(group.ask("n2", "propose", CUSTOMER)).isEqualTo("2");
    }

    /** Both faulty releases would pass if the other version's record of the table were ignored. */
    private void assertTablesAreChecked(Group group) throws Exception {
        for (String node : PAIR) {
            group.open(node, orders(Types.REORDERED_KEY));
            assertThat(group.await(node, FAILED)).contains("reordered");
            group.open(node, orders(Types.NARROWED_VALUE));
            assertThat(group.await(node, FAILED)).as("the one large order").contains("number=-167");
        }
        group.openEverywhere(orders(Types.ORIGINAL));
        assertThat(group.ask("n1", "propose", CUSTOMER)).isEqualTo("3");
        for (String node : PAIR) {
            group.deploy(node, orders(Types.EXTENDED_VALUE), ACCEPTED);
            assertThat(group.ask(node, "read", CUSTOMER)).isEqualTo("3");
        }
    }

    private Group pairOf(String node) {
        return new Group("pair-" + node, PAIR);
    }

    private Group trioOf(String node) {
        return new Group("trio-" + node, ALL);
    }

    private static String other(String node) {
        return PAIR.get(1 - PAIR.indexOf(node));
    }

    private static String original(Bug bug) {
        return "original " + bug;
    }

    private static String changed(Bug bug) {
        return "changed " + bug;
    }

    private static String orders(Types types) {
        return "orders " + types;
    }

    /** Sends the requests of {@link DeployHost} for one group. */
    private final class Group {
        private final String name;
        private final List<String> voters;
        private String lastOpened = "";

        Group(String name, List<String> voters) {
            this.name = name;
            this.voters = voters;
        }

        void openEverywhere(String application) throws InterruptedException {
            for (String node : voters) {
                open(node, application);
            }
            for (String node : voters) {
                await(node, ACCEPTED);
            }
        }

        /** Reopens a replica while the other version leads. */
        void deploy(String node, String application, String outcome) throws Exception {
            lead(other(node));
            open(node, application);
            await(node, outcome);
        }

        void lead(String node) throws Exception {
            cluster.lockstep("transfer", node, "--group", name);
        }

        void open(String node, String application) throws InterruptedException {
            lastOpened = application;
            ask(node, "deploy", String.join(",", voters) + " " + application);
        }

        String await(String node, String expected) throws InterruptedException {
            var standing = new AtomicReference<String>();
            MixedCluster.poll(
                    () ->
                            "after a deploy of '%s', %s on %s is not %s but %s. The logs are in %s"
                                    .formatted(
                                            lastOpened, name, node, expected, standing, directory),
                    () -> {
                        standing.set(ask(node, "standing", ""));
                        return standing.get().startsWith(expected);
                    });
            return standing.get();
        }

        String ask(String node, String request, String argument) throws InterruptedException {
            return cluster.host(node).ask(request + " " + name + " " + argument);
        }
    }
}
