package dev.lockstep.raft.benchmarks.coordination;

import java.util.Locale;

/** The systems that are compared. */
enum Product {
    LOCKSTEP,
    CURATOR,
    HAZELCAST;

    Adapter adapter() {
        return switch (this) {
            case LOCKSTEP -> new LockstepAdapter();
            case CURATOR -> new CuratorAdapter();
            case HAZELCAST -> new HazelcastAdapter();
        };
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
