package dev.lockstep.raft.runtime.health;

import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.model.RecentError;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Corrects the remedies that name {@code lockstep members}, which refuses a shard set's groups. */
public final class ShardRemedies {
    private static final String COMMAND = " with 'lockstep shards hosts NODE,... --set SET'.";
    private static final Pattern SET_GROUP = Pattern.compile(".+-([0-9]+-of-[0-9]+|directory)");

    private ShardRemedies() {}

    /**
     * Adapts a finding of a host that has managed groups.
     *
     * @param hasOtherGroups whether the host also has groups that need the usual remedy
     */
    public static HostFinding adapt(HostFinding finding, boolean hasOtherGroups) {
        String usual = finding.remedy();
        if (usual == null) {
            return finding;
        }
        String code = finding.code();
        String own = code == null ? insteadOf(usual) : forCode(code);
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
        String own = group != null && SET_GROUP.matcher(group).matches() ? forCode(code) : null;
        return own == null ? usual : "For shards: " + own + " For other groups: " + usual;
    }

    /** Only faults have a code, and a check's other remedies also suit shards. */
    private static @Nullable String insteadOf(String usual) {
        return switch (usual) {
            case MemberChecks.REPLACE_NODE ->
                    "Start that node if it is down; otherwise run 'lockstep doctor' on"
                            + " it, and check the network. If it is gone for good, set a host"
                            + " list without it"
                            + COMMAND;
            case MemberChecks.ADD_VOTERS ->
                    "The loss of a sole voter's disk loses acknowledged writes. Set a list of at least three hosts"
                            + COMMAND;
            case ZoneCheck.SPREAD_VOTERS ->
                    "Set a list with hosts in at least three zones" + COMMAND;
            default -> null;
        };
    }

    private static @Nullable String forCode(String code) {
        return switch (code) {
            case "AMNESIA" ->
                    "Check for a wrong path or an unmounted volume. If a majority is"
                            + " gone, see 'lockstep storage help recover-group'. If only this"
                            + " replica's data is gone, set the host list again"
                            + COMMAND;
            case "LOG_REVERTED" ->
                    "Start the node from its latest directory. If that is gone, start it"
                            + " without its log and stores, and set the host list again"
                            + COMMAND;
            default -> null;
        };
    }
}
