package dev.lockstep.raft.coordination.simulation;

import dev.lockstep.raft.testkit.sim.SeededRandom;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** A fault that lasts until {@link CoordinationSimulation#heal}. */
enum SimulatedFault {
    KILL_LEADER,
    KILL_ANY,
    KILL_ALL,
    ISOLATE_LEADER,
    PAUSE_LEADER,
    JUMP_WALL_CLOCKS,
    CUT_CLIENT,
    PAUSE_CLIENT;

    private static final long MAX_JUMP_MILLIS = TimeUnit.DAYS.toMillis(2);

    void inject(CoordinationSimulation simulation) {
        SeededRandom random = simulation.random();
        List<SimulatedNode> nodes = simulation.nodes;
        SimulatedNode leader =
                nodes.stream().filter(SimulatedNode::isLeader).findFirst().orElse(nodes.get(0));
        switch (this) {
            case KILL_LEADER -> leader.kill();
            case KILL_ANY -> random.pick(nodes).kill();
            case KILL_ALL -> nodes.forEach(SimulatedNode::kill);
            case ISOLATE_LEADER ->
                    simulation.network.partition(
                            List.of(leader.id),
                            nodes.stream()
                                    .filter(node -> node != leader)
                                    .map(node -> node.id)
                                    .toList());
            case PAUSE_LEADER -> leader.process.pause();
            case JUMP_WALL_CLOCKS ->
                    simulation.processes.forEach(
                            process ->
                                    process.clock()
                                            .jumpWall(
                                                    random.nextLong(
                                                            -MAX_JUMP_MILLIS, MAX_JUMP_MILLIS)));
            case CUT_CLIENT -> random.pick(simulation.clients).link.cut();
            case PAUSE_CLIENT -> random.pick(simulation.clients).process.pause();
        }
    }
}
