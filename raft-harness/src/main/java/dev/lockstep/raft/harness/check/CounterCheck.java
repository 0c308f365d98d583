package dev.lockstep.raft.harness.check;

import dev.lockstep.raft.harness.client.NodeClient;
import dev.lockstep.raft.harness.process.ServerNode;
import dev.lockstep.raft.harness.workload.CounterHistory;
import java.util.List;

/** Checks that no acknowledged increment was lost or applied twice. */
public final class CounterCheck {
    private CounterCheck() {}

    /**
     * Reads the counter linearizably through each node. Increments must have stopped.
     *
     * @throws AssertionError if the value is inconsistent with the history
     */
    public static void through(List<ServerNode> nodes, CounterHistory history)
            throws InterruptedException {
        long least = Math.max(history.acknowledged(), history.highest());
        long most = history.acknowledged() + history.unknown();
        for (ServerNode node : nodes) {
            try (NodeClient client = node.client()) {
                String text = client.read(jedis -> String.valueOf(jedis.get(CounterHistory.KEY)));
                long value = text.equals("null") ? 0 : Long.parseLong(text);
                if (value < least || value > most) {
                    throw new AssertionError(
                            String.format(
                                    "the counter is %d through %s; %d increments were "
                                            + "acknowledged (highest reply %d) and %d have an "
                                            + "unknown outcome",
                                    value,
                                    node,
                                    history.acknowledged(),
                                    history.highest(),
                                    history.unknown()));
                }
            }
        }
    }
}
