package dev.lockstep.raft.transport.netty;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.spi.PeerResolver;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Where one peer may be: first where the user says, then where it said itself, then where others
 * reach it. What was tried in vain comes after the rest, so a wrong word costs one dial of several.
 * Touched on the loop only, but for {@link Search}.
 */
final class Whereabouts {
    private static final int MOST_TOLD = 3;

    private final NodeId node;
    private final List<PeerAddress> told = new ArrayList<>();
    private final Set<PeerAddress> tried = new HashSet<>();

    /**
     * How often everything was tried: of a name with several addresses it is the next one's turn.
     */
    private int rounds;

    Whereabouts(NodeId node) {
        this.node = node;
    }

    /**
     * It was connected just now and says that it is reached there.
     *
     * @param from the address that it came from: a name may lead to its old one for a while, as the
     *     JDK remembers what it looked up, or be known to that peer alone
     */
    void said(PeerAddress place, SocketAddress from) {
        if (from instanceof InetSocketAddress seen) {
            said(new PeerAddress(node, seen.getAddress().getHostAddress(), place.port()));
        }
        said(place);
    }

    /** The same of one that wasn't seen there. */
    void said(PeerAddress place) {
        if (isAnywhere(place)) {
            return;
        }
        told.remove(place);
        told.add(0, place);
        tried.remove(place);
        while (told.size() > MOST_TOLD) {
            tried.remove(told.remove(MOST_TOLD));
        }
    }

    /** Such as 0.0.0.0, where it listens: who dials that reaches itself. */
    private static boolean isAnywhere(PeerAddress place) {
        byte[] address = NetUtil.createByteArrayFromIpAddressString(place.host());
        return address != null && Arrays.equals(address, new byte[address.length]);
    }

    /** Another host reaches it there. */
    void heard(PeerAddress place) {
        if (!isAnywhere(place) && !told.contains(place) && told.size() < MOST_TOLD) {
            told.add(place);
        }
    }

    /** The last word on where it is; null without any. */
    @Nullable PeerAddress told() {
        return told.isEmpty() ? null : told.get(0);
    }

    /** It is connected, so the next search begins anew. */
    void found() {
        tried.clear();
    }

    Search next() {
        return new Search(node, List.copyOf(told), Set.copyOf(tried), rounds);
    }

    void took(Found found) {
        if (found.again()) {
            tried.clear();
            rounds++;
        }
        tried.add(found.place());
    }

    /**
     * Where to dial next.
     *
     * @param again whether all had been tried
     * @param guessed whether the address came from a peer instead of the resolver
     */
    record Found(PeerAddress place, boolean again, boolean guessed) {}

    /** Finds out where to dial next, on a thread that may wait. */
    record Search(NodeId node, List<PeerAddress> told, Set<PeerAddress> tried, int rounds) {
        Found place(PeerResolver resolver) throws IOException {
            List<PeerAddress> places = new ArrayList<>(told);
            IOException trouble = null;
            PeerAddress configured = null;
            try {
                configured = resolver.resolve(node);
                if (configured != null) {
                    places.remove(configured);
                    places.add(0, configured);
                }
            } catch (IOException e) {
                trouble = e;
            } catch (RuntimeException e) {
                trouble = new IOException(e.toString(), e);
            }
            if (places.isEmpty()) {
                throw new IOException(
                        trouble == null
                                ? "nobody says where it is"
                                        + SrvResolver.explainAbsence(resolver, node)
                                : "it can't be found out where it is: " + trouble.getMessage(),
                        trouble);
            }
            for (PeerAddress place : places) {
                if (!tried.contains(place)) {
                    return new Found(place, false, !place.equals(configured));
                }
            }
            return new Found(places.get(0), true, configured == null);
        }

        InetSocketAddress lookUp(Found found, NameLookup names) throws IOException {
            return names.lookUp(found.place(), found.again() ? rounds + 1 : rounds);
        }
    }
}
