package dev.lockstep.raft.runtime.health;

import dev.lockstep.raft.model.HostFinding;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Corrects the remedies that name {@code lockstep members}, which refuses a shard set's groups. */
public final class ShardRemedies {
    private static final String COMMAND = " with 'lockstep shards hosts'.";

    private ShardRemedies() {}

    /**
     * Adapts a finding of a host that has managed groups.
     *
     * @param hasOtherGroups whether the host also has groups that need the usual remedy
     */
    public static HostFinding adapt(HostFinding finding, boolean hasOtherGroups) {
        String usual = finding.remedy();
        String own = usual != null && usual.contains("'lockstep members") ? remedy(finding) : null;
        return own == null
                ? finding
                : new HostFinding(
                        finding.check(),
                        finding.severity(),
                        finding.code(),
                        finding.group(),
                        finding.message(),
                        hasOtherGroups ? usual + " For shards: " + own : own);
    }

    private static @Nullable String remedy(HostFinding finding) {
        return switch (Objects.requireNonNullElse(finding.code(), finding.check())) {
            case MemberChecks.NODES ->
                    "Start that node if it is down; otherwise run 'lockstep doctor' on it, and check the network. If it is gone for good, set a host list without it"
                            + COMMAND;
            case "voters" ->
                    "The loss of a sole voter's disk loses acknowledged writes. Set a list of at least three hosts"
                            + COMMAND;
            case "zones" -> "Set a list with hosts in at least three zones" + COMMAND;
            case "AMNESIA" ->
                    "Check for a wrong path or an unmounted volume. If a majority is gone, see 'lockstep storage recover-group'. If only this replica's data is gone, set the host list again"
                            + COMMAND;
            case "LOG_REVERTED" ->
                    "Start the node from its latest directory. If that is gone, start it without its log and stores, and set the host list again"
                            + COMMAND;
            default -> null;
        };
    }
}
