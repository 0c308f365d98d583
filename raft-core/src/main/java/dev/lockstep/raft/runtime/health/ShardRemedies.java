package dev.lockstep.raft.runtime.health;

import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.model.RecentError;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Corrects the remedies that name {@code lockstep members}, which refuses a shard set's groups. */
public final class ShardRemedies {
    private static final String COMMAND = " with 'lockstep shards hosts'.";
    private static final Pattern SET_GROUP = Pattern.compile(".+-([0-9]+-of-[0-9]+|directory)");

    private ShardRemedies() {}

    /**
     * Adapts a finding of a host that has managed groups.
     *
     * @param hasOtherGroups whether the host also has groups that need the usual remedy
     */
    public static HostFinding adapt(HostFinding finding, boolean hasOtherGroups) {
        String usual = finding.remedy();
        String own =
                usual != null && usual.contains("'lockstep members")
                        ? remedy(Objects.requireNonNullElse(finding.code(), finding.check()))
                        : null;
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

    /** Returns a fault's remedy. Any group may be named like a shard, so the usual one stays. */
    public static String ofFault(String code, @Nullable String group) {
        String usual = RecentError.remedyFor(code);
        String own = group != null && SET_GROUP.matcher(group).matches() ? remedy(code) : null;
        return own == null ? usual : "For shards: " + own + " For other groups: " + usual;
    }

    private static @Nullable String remedy(String codeOrCheck) {
        return switch (codeOrCheck) {
            case MemberChecks.NODES ->
                    "Start that node if it is down; otherwise run 'lockstep doctor' on"
                            + " it, and check the network. If it is gone for good, set a host"
                            + " list without it"
                            + COMMAND;
            case "voters" ->
                    "The loss of a sole voter's disk loses acknowledged writes. Set a list of at least three hosts"
                            + COMMAND;
            case "zones" -> "Set a list with hosts in at least three zones" + COMMAND;
            case "AMNESIA" ->
                    "Check for a wrong path or an unmounted volume. If a majority is"
                            + " gone, see 'lockstep storage recover-group'. If only this replica's"
                            + " data is gone, set the host list again"
                            + COMMAND;
            case "LOG_REVERTED" ->
                    "Start the node from its latest directory. If that is gone, start it"
                            + " without its log and stores, and set the host list again"
                            + COMMAND;
            default -> null;
        };
    }
}
