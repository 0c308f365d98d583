package dev.lockstep.raft.runtime.opening;

import dev.lockstep.raft.runtime.apply.WitnessStateMachine;
import dev.lockstep.raft.runtime.apply.Wrappers;
import dev.lockstep.raft.runtime.group.GroupHandle;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.spi.StateMachine;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.Set;
import org.slf4j.Logger;

/**
 * Warns when two open groups of a host use the same state machine object. It refuses nothing,
 * because an object without state can be shared. Guarded by the lock of {@link HostGroups}.
 */
final class SharedMachines {
    private static final Logger LOG = Loggers.of(SharedMachines.class);

    private final IdentityHashMap<StateMachine, GroupHandle> firstUsers = new IdentityHashMap<>();

    /** The first users whose object has been reported. */
    private final Set<GroupHandle> reported = new HashSet<>();

    /** Warns only at an object's second group, so that a thousand groups log one line. */
    void opened(GroupHandle handle) {
        StateMachine machine = machineOf(handle);
        if (machine instanceof WitnessStateMachine) {
            return;
        }
        GroupHandle first = firstUsers.putIfAbsent(machine, handle);
        if (first != null && reported.add(first)) {
            LOG.warn(
                    "Groups {} and {} were opened with the same {} object. Unless it has no state,"
                            + " the groups change each other's state, and a restart loses or"
                            + " repeats acknowledged writes. Create a state machine for each group",
                    first.group(),
                    handle.group(),
                    machine.getClass().getName());
        }
    }

    void closed(GroupHandle handle) {
        firstUsers.remove(machineOf(handle), handle);
        reported.remove(handle);
    }

    /** A wrapper keeps no replicated state, so only its innermost delegate counts. */
    private static StateMachine machineOf(GroupHandle handle) {
        return Wrappers.innermost(handle.callers().validator().machine());
    }
}
