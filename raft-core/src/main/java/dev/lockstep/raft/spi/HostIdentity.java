package dev.lockstep.raft.spi;

import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a host, its data directory and one boot (start) of that directory. It is stored in the
 * directory and sent in handshakes.
 *
 * @param cluster the host's cluster
 * @param node the host's node ID
 * @param incarnation a random ID generated when the directory was created
 * @param boot the number of this boot, counted from 1 and made durable before any message is sent
 * @param bootNonce a random value generated for this boot, which distinguishes copies of one
 *     directory
 * @param earlierNonces the nonces of up to {@value #REMEMBERED} previous boots, most recent first.
 *     They show whether a boot seen by a peer is part of this directory's history
 */
public record HostIdentity(
        ClusterId cluster,
        NodeId node,
        UUID incarnation,
        long boot,
        long bootNonce,
        List<Long> earlierNonces) {
    /** The number of previous boot nonces that a directory retains. */
    public static final int REMEMBERED = 16;

    /**
     * Far more than a directory ever has, so that the jump shows peers that a fault was cleared.
     */
    private static final long SKIPPED_BOOTS = 1_000_000;

    private static final Pattern BOOT = Pattern.compile("boot (\\d{1,18})");

    public HostIdentity {
        earlierNonces = List.copyOf(earlierNonces);
        if (earlierNonces.size() > REMEMBERED) {
            throw new IllegalArgumentException(
                    "earlierNonces must have at most "
                            + REMEMBERED
                            + " elements: "
                            + earlierNonces.size());
        }
    }

    /** Creates an identity without a boot history. */
    public HostIdentity(
            ClusterId cluster, NodeId node, UUID incarnation, long boot, long bootNonce) {
        this(cluster, node, incarnation, boot, bootNonce, List.of());
    }

    /** Returns the identity for the next boot of this directory. */
    public HostIdentity next(long nonce) {
        List<Long> earlier = new ArrayList<>();
        if (boot > 0) { // boot 0 is never sent to a peer
            earlier.add(bootNonce);
            earlier.addAll(
                    earlierNonces.subList(0, Math.min(earlierNonces.size(), REMEMBERED - 1)));
        }
        return new HostIdentity(cluster, node, incarnation, boot + 1, nonce, earlier);
    }

    /**
     * Returns the identity to store when an operator clears a fault of the whole directory. Its
     * boot is far after this one and any that the fault names, so peers accept the directory and
     * refuse its other copies.
     */
    public HostIdentity afterClearing(Fault fault) {
        long latest =
                BOOT.matcher(fault.message())
                        .results()
                        .mapToLong(named -> Long.parseLong(named.group(1)))
                        .reduce(boot, Math::max);
        return new HostIdentity(cluster, node, incarnation, latest + SKIPPED_BOOTS, bootNonce);
    }

    /**
     * Returns whether a fault was {@linkplain #afterClearing cleared} within the remembered boots.
     * The first boot after that may fail, or end before the replicas have caught up.
     */
    public boolean wasClearedRecently() {
        return boot > SKIPPED_BOOTS && earlierNonces.size() < REMEMBERED;
    }

    /** Returns whether a fault of this directory was cleared after a boot that was seen earlier. */
    public boolean wasClearedSince(HostIdentity seen) {
        return isOfSameDirectory(seen) && boot / SKIPPED_BOOTS > seen.boot / SKIPPED_BOOTS;
    }

    /** Returns this identity without its boot history, which is enough to recognize the boot. */
    public HostIdentity withoutPast() {
        return new HostIdentity(cluster, node, incarnation, boot, bootNonce);
    }

    /** Returns whether both identities belong to the same directory or to copies of it. */
    public boolean isOfSameDirectory(HostIdentity other) {
        return node.equals(other.node) && incarnation.equals(other.incarnation);
    }

    /**
     * Checks this boot against one seen earlier. If they conflict, all messages from this boot must
     * be refused.
     *
     * @param seen a boot of the {@linkplain #isOfSameDirectory same directory}
     * @return {@code null} if this is the same boot or a successor; {@code LOG_REVERTED} if it is
     *     an earlier boot, or a later one with a different history; {@code WRONG_PEER} if it has
     *     the same number but another nonce, which indicates a second process
     */
    public @Nullable Fault conflictWith(HostIdentity seen) {
        assert isOfSameDirectory(seen) : this + " is not of the same directory as " + seen;
        if (boot > seen.boot ? mayComeAfter(seen) : isSameBoot(seen)) {
            return null;
        }
        String connection = connection();
        return boot != seen.boot
                ? new Fault(
                        Fault.Code.LOG_REVERTED,
                        connection
                                + ", whose boot "
                                + seen.boot
                                + (boot < seen.boot
                                        ? " was seen before"
                                        : " was seen with a different history")
                                + ": an older copy has replaced the directory or is in use "
                                + "elsewhere. The copy may lack votes and entries that the node"
                                + " acknowledged, so its messages are refused. Stop the node "
                                + "and start it from its newest directory. If that is lost, "
                                + "start it from an empty one and replace it in its groups. If "
                                + "boot "
                                + seen.boot
                                + " is running and this was a delayed connection from an "
                                + "earlier process, nothing is lost.")
                : new Fault(
                        Fault.Code.WRONG_PEER,
                        "two processes use node id "
                                + node
                                + ": "
                                + connection
                                + " with nonce "
                                + Long.toHexString(bootNonce)
                                + ", and another process connected with the same boot "
                                + seen.boot
                                + " with nonce "
                                + Long.toHexString(seen.bootNonce)
                                + ". One runs on a copy of the other's directory, and each "
                                + "lacks what the other acknowledged, so messages from the "
                                + "later one are refused. Stop the process that runs on the "
                                + "copy, and delete the copy. If only one process is running, an "
                                + "older copy has replaced its directory: start it from the newest "
                                + "one, or from an empty one and replace it in its groups.");
    }

    /**
     * Returns whether a refusal carries a {@linkplain #conflictWith conflict} of this very boot,
     * which means that a peer has seen another copy of this directory in use.
     */
    public boolean isRejectedBy(Fault refusal) {
        return (refusal.code() == Fault.Code.LOG_REVERTED
                        || refusal.code() == Fault.Code.WRONG_PEER)
                && refusal.message().contains(connection());
    }

    /** Part of the wire format: every version names the refused boot in these words. */
    private String connection() {
        return "node " + node + " connected with boot " + boot + " of directory " + incarnation;
    }

    private boolean isSameBoot(HostIdentity seen) {
        return boot == seen.boot && bootNonce == seen.bootNonce;
    }

    /** A boot older than the retained nonces is assumed to be part of this directory's history. */
    private boolean mayComeAfter(HostIdentity seen) {
        long ago = boot - seen.boot;
        return ago > earlierNonces.size() || earlierNonces.get((int) ago - 1) == seen.bootNonce;
    }
}
