package dev.lockstep.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.coordination.DistributedMap;
import dev.lockstep.raft.coordination.map.Compare;
import dev.lockstep.raft.coordination.map.Transaction;
import dev.lockstep.raft.coordination.map.Write;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.concurrent.CompletionException;

/** A remote client of this version that uses the features which release 0.2 lacks. */
final class NewFeatureClient {
    private NewFeatureClient() {}

    /** Takes the cluster's name and its seeds, and uses each feature named on standard input. */
    public static void main(String[] arguments) throws IOException {
        var requests = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        try (RaftClient remote =
                        RaftClient.builder()
                                .cluster(arguments[0])
                                .seeds(arguments[1].split(",", -1))
                                .timeout(Duration.ofMinutes(1))
                                .build();
                Coordination coordination =
                        Coordination.connect(remote.group(Coordination.DEFAULT_GROUP))) {
            for (String line = requests.readLine(); line != null; line = requests.readLine()) {
                String reply = "done";
                try {
                    useWithRetry(coordination, line);
                } catch (NotDone | CompletionException e) {
                    reply = CoordinationHost.describe(RaftException.in(e));
                }
                System.out.println(Program.REPLY + reply);
            }
        }
    }

    /** An attempt can be interrupted by a change of leader, and each use is safe to repeat. */
    private static void useWithRetry(Coordination coordination, String feature) {
        try {
            use(coordination, feature);
        } catch (OutcomeUnknown | CompletionException e) {
            if (!(RaftException.in(e) instanceof OutcomeUnknown)) {
                throw e;
            }
            use(coordination, feature);
        }
    }

    private static void use(Coordination coordination, String feature) {
        DistributedMap map = coordination.map("new");
        switch (feature) {
            case "read-write-lock" ->
                    coordination.readWriteLock("new").readLock().acquireAsync().join();
            case "ttl" ->
                    map.commit(
                            Transaction.of(
                                    new Write.Put("k", Payload.EMPTY, 0)
                                            .withTtl(Duration.ofHours(1))));
            case "lock-condition" -> map.commit(Transaction.when(Compare.lockHeld("new", 1)));
            case "delete-prefix" -> map.commit(Transaction.of(Write.deletePrefix("p")));
            case "latch" -> coordination.countDownLatch("new").trySetCount(1);
            case "put" -> map.put("plain", "value");
            default -> throw new IllegalArgumentException("unknown feature " + feature);
        }
    }
}
