package dev.lockstep.raft.model;

import java.util.List;
import java.util.stream.Stream;

/** The short remedy for each fault code. The troubleshooting guide has the long ones. */
final class Remedies {
    private static final String GENERAL = "Follow the message, and see this node's log.";

    private Remedies() {}

    /** Returns every code that has a remedy of its own. */
    static List<String> codes() {
        return Stream.concat(
                        Stream.of(Fault.Code.values()).map(Fault.Code::name),
                        Stream.of(
                                "SNAPSHOT_FAILED",
                                "STATES_DIFFER",
                                "LOOP_STALLED",
                                "STORE_CORRUPT"))
                .toList();
    }

    /** Returns the remedy for the code of a {@link RecentError}. */
    static String of(String code) {
        return switch (code) {
            case "SNAPSHOT_FAILED" ->
                    "Check free space and the state machine's snapshot code, then run"
                            + " 'lockstep snapshot --node NODE --group GROUP'. The log grows until"
                            + " a snapshot succeeds.";
            case "STATES_DIFFER" ->
                    "Look for nondeterminism or different code versions in the state"
                            + " machine, or a changed stateHash without a new stateHashVersion."
                            + " Keep every directory until you know which replica is right.";
            case "STORE_CORRUPT" ->
                    "Check the disk, and take a backup from another replica with"
                            + " 'lockstep backup FILE --node OTHER_NODE --group GROUP'. Only if"
                            + " that succeeds, run 'lockstep reset NODE --group GROUP' for this"
                            + " one. Otherwise keep its files, which may be the last copy, and"
                            + " restore a backup.";
            case "LOOP_STALLED" ->
                    "Find the blocked thread's stack in the log. Check the"
                            + " disk, and move blocking work out of listeners, callbacks"
                            + " and the state machine.";
            default ->
                    Stream.of(Fault.Code.values())
                            .filter(known -> known.name().equals(code))
                            .findFirst()
                            .map(Remedies::of)
                            .orElse(GENERAL);
        };
    }

    private static String of(Fault.Code code) {
        return switch (code) {
            case AMNESIA ->
                    "Check for a wrong path or an unmounted volume. If the original"
                            + " directory is gone, run 'lockstep members replace NODE"
                            + " --all-groups'; if a majority is gone, 'lockstep storage"
                            + " recover-group DIRECTORY --into NEW_DIRECTORY --group GROUP'.";
            case LOG_REVERTED ->
                    "Start the node from its latest directory. If that is gone, start it"
                            + " from an empty one and run 'lockstep members replace NODE"
                            + " --all-groups'.";
            case FOUNDING_MISMATCH ->
                    "Follow the message. All nodes need the same initial voters, and the same history of the group.";
            case FOUNDING_WAITS ->
                    "If the nodes named in the message are running, run 'lockstep"
                            + " doctor' on each, and check peers, transport.bind-address and the"
                            + " firewall in both directions. Otherwise start them. Each must"
                            + " open the group.";
            case WRONG_PEER ->
                    "Correct the peers, cluster or node setting, or stop the duplicate process.";
            case PEER_AUTH_FAILED ->
                    "Check that both nodes use TLS, list each other, and have valid,"
                            + " trusted certificates for their names.";
            case INCOMPATIBLE_VERSION -> "Upgrade the older software.";
            case WRONG_DIRECTORY ->
                    "Correct the data directory's path, or the cluster and node names.";
            case DIRECTORY_LOCKED ->
                    "Stop the other process that uses the directory. Do not delete the lock file.";
            case LOG_CORRUPT ->
                    "Check the disk. If the replica does not repair itself and the"
                            + " groups serve without this node, copy its directory and run"
                            + " 'lockstep reset NODE --group GROUP', or replace the node.";
            case LOG_GAP ->
                    "Start from the complete directory. If that is gone and the groups"
                            + " serve without this node, replace the node.";
            case SNAPSHOT_CORRUPT ->
                    "Check the disk. If the replica has halted, restart the node: it"
                            + " recovers from an older snapshot, its log or a peer.";
            case DISK_FULL ->
                    "Free space or enlarge the disk, without deleting log or snapshot"
                            + " files. Do not restart the node: it resumes by itself.";
            case STORAGE_FAILED ->
                    "Repair or mount the disk, and restart the node. If errors persist"
                            + " and the groups serve without this node, replace the node.";
            case STATE_DIVERGED ->
                    "Look for nondeterminism, different code versions, a changed"
                            + " stateHash without a new stateHashVersion, or faulty memory. Copy"
                            + " this node's directory and any store, because the majority may be"
                            + " the wrong side. Only if it is right, run 'lockstep reset NODE"
                            + " --group GROUP'. A restart is not enough.";
            case STATE_MISMATCH ->
                    "Open the group with the store that belongs to this directory, or"
                            + " run 'lockstep reset NODE --group GROUP'.";
            case STATE_MACHINE_FAILED ->
                    "If only a new release fails, roll it back. Otherwise fix the state"
                            + " machine in the same way on all nodes, or repair its store, then"
                            + " restart. Replay reproduces a failed command from a stopped host's"
                            + " directory (docs/guides/replay.md). Restart all halted nodes before"
                            + " you wait for readiness.";
            case BUG -> "Restart the node, and report the fault with its log.";
            case JVM_ERROR ->
                    "Restart the process. If the error recurs, check the memory limits and the class path.";
        };
    }
}
