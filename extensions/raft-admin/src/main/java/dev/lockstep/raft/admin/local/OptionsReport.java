package dev.lockstep.raft.admin.local;

import dev.lockstep.raft.admin.api.OptionsInfo;
import dev.lockstep.raft.admin.api.OptionsRequest;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.node.EffectiveOptions;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Describes a host's options, as they are or after a change. */
public final class OptionsReport {
    private OptionsReport() {}

    /** Returns the options in effect. */
    public static OptionsInfo of(RaftHost host) {
        return describe(host, host.options());
    }

    /**
     * Carries out a request and returns the resulting options.
     *
     * @throws IllegalArgumentException if the change is refused
     */
    public static OptionsInfo after(RaftHost host, OptionsRequest request) {
        Map<String, String> set = Objects.requireNonNullElse(request.set(), Map.of());
        List<String> reset = Objects.requireNonNullElse(request.reset(), List.of());
        if (set.values().stream().anyMatch(Objects::isNull)
                || reset.stream().anyMatch(Objects::isNull)) {
            throw new IllegalArgumentException(
                    "null is not a key or value; to undo a change, list its key under reset");
        }
        if (set.isEmpty() && reset.isEmpty()) {
            throw new IllegalArgumentException("name at least one option under set or reset");
        }
        return describe(
                host,
                request.dryRun()
                        ? host.previewOptions(set, reset)
                        : host.changeOptions(set, reset));
    }

    private static OptionsInfo describe(RaftHost host, EffectiveOptions options) {
        return new OptionsInfo(
                host.identity().node().toString(),
                options.values(),
                options.groups(),
                options.changed(),
                options.changeable(),
                isWitness(host));
    }

    private static boolean isWitness(RaftHost host) {
        List<RaftGroup> groups = host.groups();
        return groups.stream().anyMatch(group -> isWitness(group, host.identity().node()))
                && groups.stream()
                        .allMatch(
                                group ->
                                        group.members() == null
                                                || isWitness(group, host.identity().node()));
    }

    private static boolean isWitness(RaftGroup group, NodeId node) {
        Configuration members = group.members();
        ReplicaId self = members == null ? null : members.membership().on(node);
        return self != null && self.isWitness();
    }
}
