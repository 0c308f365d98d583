package dev.lockstep.raft.runtime.opening;

import dev.lockstep.raft.core.autopilot.AutopilotRules;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.runtime.group.GroupHandle;
import dev.lockstep.raft.runtime.options.ChangeRules;
import dev.lockstep.raft.runtime.options.Overrides;
import dev.lockstep.raft.runtime.options.PeerTimeouts;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Chooses each group's options and checks them against what the groups of a host share. */
public final class GroupOptions {
    /** An upper bound on the size of a message without its commands or snapshot chunk. */
    private static final int MESSAGE_OVERHEAD_BYTES = 4096;

    private final RaftOptions host;
    private final Map<GroupId, RaftOptions> named;
    private final Function<String, @Nullable RaftOptions> lookup;
    private final long maxMessageBytes;
    private final @Nullable AutopilotRules autopilot;
    private final boolean sharedMembership;
    final List<NodeId> founders;
    final boolean join;

    // All are written under this object's lock.
    private volatile Overrides overrides = Overrides.NONE;
    private volatile RaftOptions effectiveHost;
    private volatile PeerTimeouts peerTimeouts = PeerTimeouts.NONE;

    /**
     * Checks the options of the host and of the named groups.
     *
     * @param lookup consulted for groups that are not in {@code named}
     * @param maxMessageBytes the transport's limit
     * @param autopilot null if the autopilot is off
     * @param sharedMembership whether the voters of existing groups bootstrap new ones
     * @param founders the configured initial voters, or empty
     * @param join whether an empty replica asks to become a voter
     */
    public GroupOptions(
            RaftOptions host,
            Map<GroupId, RaftOptions> named,
            Function<String, @Nullable RaftOptions> lookup,
            long maxMessageBytes,
            @Nullable AutopilotRules autopilot,
            boolean sharedMembership,
            List<NodeId> founders,
            boolean join) {
        this.founders = founders;
        this.join = join;
        this.sharedMembership = sharedMembership;
        this.autopilot = autopilot;
        this.host = host;
        this.effectiveHost = host;
        this.named = Map.copyOf(named);
        this.lookup = lookup;
        this.maxMessageBytes = maxMessageBytes;
        checkMessageSize("", host);
        named.forEach((group, options) -> check(group, options, host));
    }

    public @Nullable AutopilotRules autopilot() {
        return autopilot;
    }

    boolean sharesMembership() {
        return sharedMembership;
    }

    public boolean isStandby(NodeId node) {
        return autopilot != null && autopilot.standbys().contains(node);
    }

    /** Returns the nodes that bootstrap a group: the given ones without the listed standbys. */
    List<NodeId> initialVoters(GroupId group, List<NodeId> nodes) {
        List<NodeId> voters = nodes.stream().filter(node -> !isStandby(node)).toList();
        if (voters.isEmpty()) {
            throw new IllegalArgumentException(
                    "group "
                            + group
                            + " was not opened: its initial voters "
                            + nodes
                            + " are all autopilot standbys; name a node that is not a standby");
        }
        return voters;
    }

    /** Returns the host's options in effect. */
    public RaftOptions host() {
        return effectiveHost;
    }

    /** Returns the host's options under the given overrides. */
    public RaftOptions host(Overrides with) {
        RaftOptions options = with.apply(null, host, host);
        ChangeRules.checkLeases(host, options);
        return options;
    }

    Map<GroupId, RaftOptions> named() {
        return named;
    }

    Overrides overrides() {
        return overrides;
    }

    void override(Overrides next, RaftOptions nextHost) {
        overrides = next;
        effectiveHost = nextHost;
    }

    /**
     * Returns the configured options of a group that is about to open, if the changes suit them.
     */
    RaftOptions of(GroupId group) {
        RaftOptions configured = configured(group);
        RaftOptions unused = effective(group, configured);
        return configured;
    }

    /** Gives a group that is opening the changes made so far. */
    public synchronized void applyChanges(GroupHandle handle) {
        RaftOptions options = effective(handle.group(), handle.configuredOptions());
        if (!options.equals(handle.options())) {
            handle.changeOptions(options);
        }
    }

    /** Returns the options in effect for a group with the given configured options. */
    RaftOptions effective(GroupId group, RaftOptions configured) {
        return fitToPeers(
                group, effective(group, configured, overrides, effectiveHost), configured);
    }

    /** Shortens a heartbeat interval that is too long for a connected host. */
    RaftOptions fitToPeers(GroupId group, RaftOptions options, RaftOptions configured) {
        return peerTimeouts.fit(group, options, configured, host);
    }

    void peerTimeouts(PeerTimeouts next) {
        peerTimeouts = next;
    }

    /** Returns a group's options under the given overrides, which give the host {@code newHost}. */
    RaftOptions effective(
            GroupId group, RaftOptions configured, Overrides with, RaftOptions newHost) {
        if (configured.equals(host) && !with.mayName(group)) {
            return newHost;
        }
        RaftOptions options;
        try {
            options = with.apply(group, configured, host);
            ChangeRules.checkLeases(configured, options);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "group " + group + ", with the options changed at run time: " + e.getMessage(),
                    e);
        }
        check(group, options, newHost);
        return options;
    }

    /** Runs application code, so the caller must hold no lock. */
    RaftOptions configured(GroupId group) {
        RaftOptions options =
                named.containsKey(group) ? named.get(group) : lookup.apply(group.name());
        if (options == null) {
            return host;
        }
        check(group, options, host);
        return options;
    }

    private void check(GroupId group, RaftOptions options, RaftOptions host) {
        String context = "group " + group + ": ";
        checkShared(context + "host-cache-bytes", options.hostCacheBytes(), host.hostCacheBytes());
        checkShared(
                context + "host-pending-bytes",
                options.hostPendingBytes(),
                host.hostPendingBytes());
        if (!options.sleepAfter().isZero()
                && !options.electionTimeout().equals(host.electionTimeout())) {
            throw new IllegalArgumentException(
                    context
                            + "election-timeout ("
                            + options.electionTimeout()
                            + ") differs from the host's ("
                            + host.electionTimeout()
                            + "), but sleeping groups share the host's failure detector. Use the"
                            + " host's election-timeout, or set sleep-after to zero for this group");
        }
        checkMessageSize(context, options);
    }

    private static void checkShared(String option, int groupValue, int hostValue) {
        if (groupValue != hostValue) {
            throw new IllegalArgumentException(
                    option
                            + " ("
                            + groupValue
                            + ") differs from the host's ("
                            + hostValue
                            + "), but it limits all groups together. Set it on the host, and"
                            + " derive the group's options from the host's using with()");
        }
    }

    private void checkMessageSize(String context, RaftOptions options) {
        int largest =
                Math.max(
                        options.maxPayloadBytes(),
                        Math.max(options.maxAppendBytes(), options.snapshotChunkBytes()));
        if (maxMessageBytes < (long) largest + MESSAGE_OVERHEAD_BYTES) {
            throw new IllegalArgumentException(
                    context
                            + "the transport carries messages of up to "
                            + maxMessageBytes
                            + " bytes, which is too little for max-payload-bytes "
                            + options.maxPayloadBytes()
                            + ", max-append-bytes "
                            + options.maxAppendBytes()
                            + " and snapshot-chunk-bytes "
                            + options.snapshotChunkBytes()
                            + ", and "
                            + MESSAGE_OVERHEAD_BYTES
                            + " bytes of overhead. Raise its limit (transport.max-frame-bytes) on"
                            + " every host, or lower these");
        }
    }
}
