package dev.lockstep.raft.testkit.upgrade;

import dev.lockstep.raft.testkit.machine.OwnedMachines;

/** One of the two releases of a {@link RollingDeploy}. */
record Release(boolean isNext, OwnedMachines machines) {
    Replica newReplica() {
        return new Replica(machines);
    }

    @Override
    public String toString() {
        return isNext ? "the next release" : "the previous release";
    }
}
