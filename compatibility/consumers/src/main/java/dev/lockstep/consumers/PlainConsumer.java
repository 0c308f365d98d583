package dev.lockstep.consumers;

import dev.lockstep.raft.spi.RaftMetrics;

/** Runs the scenario without a framework. The argument is the name of the consumer project. */
final class PlainConsumer {
    private PlainConsumer() {}

    public static void main(String[] args) throws Exception {
        Environment.verify(args[0]);
        try (ThreeNodes nodes = new ThreeNodes()) {
            nodes.start(node -> RaftMetrics.NONE);
            nodes.runScenario();
        }
    }
}
