package check;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Rolls three instances from the first release to the second as an orchestrator would: it drains
 * one, stops it, starts the new jar, and goes on when that is ready. No request may fail.
 */
public final class RollingDeploy {
    private static final int WRITES_PER_STEP = 30;

    private final List<Instance> instances;
    private final LoadBalancer balancer = new LoadBalancer();
    private final Load load = new Load(balancer);

    private RollingDeploy(List<Instance> instances) {
        this.instances = instances;
    }

    public static void main(String[] args) throws Exception {
        String peers = freePeers();
        List<Instance> instances = new ArrayList<>();
        for (String node : List.of("n1", "n2", "n3")) {
            instances.add(new Instance(node, peers));
        }
        Runtime.getRuntime().addShutdownHook(new Thread(() -> instances.forEach(Instance::kill)));
        try {
            new RollingDeploy(instances).run();
        } catch (Exception | AssertionError e) {
            instances.forEach(Instance::printLog);
            e.printStackTrace();
            System.exit(1);
        }
    }

    private void run() throws Exception {
        for (Instance instance : instances) {
            instance.start("release-1");
        }
        for (Instance instance : instances) {
            admitWhenReady(instance);
        }
        load.addClient("/stock/apple", "add", 1);
        load.addClient("/stock/pear", "add", 1);
        load.addClient("/stock/plum", "add", 1);
        load.write(WRITES_PER_STEP);

        rollBackFaultyBuild(instances.get(0));
        upgrade(instances.get(0));
        expectPending(instances.get(0));
        expectResultsAcrossReleases(instances.get(0), instances.get(2));
        upgrade(instances.get(1));
        expectPending(instances.get(1));
        upgrade(instances.get(2));

        for (Instance instance : instances) {
            Await.until(
                    instance + " reports the upgrade",
                    () -> instance.call("GET", "/upgraded").equals("true"));
        }
        load.addClient("/stock/fig", "take", -1);
        load.addClient("/orders/fig", "add", 1);
        load.write(WRITES_PER_STEP);
        load.stopAndVerify(instances);
        for (Instance instance : instances) {
            Await.until(instance + " is still ready", instance::isReady);
        }
    }

    /** Deploys a build whose old command fills a new component, which must not become ready. */
    private void rollBackFaultyBuild(Instance first) throws Exception {
        for (Instance instance : instances) {
            instance.call("POST", "/snapshot");
            load.write(WRITES_PER_STEP);
        }
        balancer.drain(first);
        first.stop();
        first.start("release-2", Map.of("SHOP_FAULTY", "true"));
        Await.until(
                first + " names the component",
                () -> first.hasLogged("has added Delivery.atMillis"));
        load.awaitWrites(WRITES_PER_STEP); // slowly, so that it would have time to become ready
        if (first.isReady()) {
            throw new AssertionError(first + " is ready with a faulty build");
        }
        first.stop();
        first.start("release-1");
        admitWhenReady(first);
        load.write(WRITES_PER_STEP);
    }

    private void upgrade(Instance instance) throws Exception {
        balancer.drain(instance);
        instance.stop();
        instance.start("release-2");
        admitWhenReady(instance);
        load.write(WRITES_PER_STEP);
    }

    private void admitWhenReady(Instance instance) throws Exception {
        Await.until(instance + " is ready", instance::isReady);
        System.out.println(instance + " is ready");
        balancer.add(instance);
    }

    /** Lets each release lead, and checks that the other reads its results. */
    private void expectResultsAcrossReleases(Instance upgraded, Instance old) throws Exception {
        makeLeader(old);
        expectReceipt(upgraded, "Level[count=1, change=0]");
        makeLeader(upgraded);
        expectReceipt(upgraded, "Level[count=2, change=1]");
        expectReceipt(old, "Level[count=3]");
        load.write(WRITES_PER_STEP);
    }

    private void makeLeader(Instance leader) throws Exception {
        Await.until(
                leader + " leads",
                () -> {
                    boolean agreed = true;
                    for (Instance instance : instances) {
                        agreed &=
                                instance.call("POST", "/leader/" + leader.node())
                                        .equals(leader.node());
                    }
                    return agreed;
                });
    }

    private static void expectReceipt(Instance instance, String expected) throws Exception {
        String receipt = instance.call("POST", "/stock/kiwi/receipt");
        if (!receipt.equals(expected)) {
            throw new AssertionError(instance + " returned " + receipt + " instead of " + expected);
        }
    }

    /** Checks an upgraded instance while another still runs the first release. */
    private static void expectPending(Instance instance) throws Exception {
        String health = instance.call("GET", "/actuator/health/lockstep");
        if (!health.contains("\"pending\":[\"orders\"]")) {
            throw new AssertionError(instance + " does not show orders as pending: " + health);
        }
        if (!instance.call("GET", "/upgraded").equals("false")) {
            throw new AssertionError(instance + " allows the new command too early");
        }
    }

    /** Chooses ports below the ephemeral range, which no connection takes during a restart. */
    private static String freePeers() {
        int[] ports =
                ThreadLocalRandom.current()
                        .ints(10_000, 20_000)
                        .distinct()
                        .filter(RollingDeploy::isFree)
                        .limit(3)
                        .toArray();
        return "n1=127.0.0.1:%d,n2=127.0.0.1:%d,n3=127.0.0.1:%d"
                .formatted(ports[0], ports[1], ports[2]);
    }

    private static boolean isFree(int port) {
        try (var probe = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            return probe.isBound();
        } catch (IOException e) {
            return false;
        }
    }
}
