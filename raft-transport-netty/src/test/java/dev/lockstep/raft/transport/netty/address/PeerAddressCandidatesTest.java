package dev.lockstep.raft.transport.netty.address;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.spi.PeerResolver;
import java.io.IOException;
import java.net.InetSocketAddress;
import org.junit.jupiter.api.Test;

/** In which order a peer is looked for at the places that are known. */
class PeerAddressCandidatesTest {
    private static final NodeId N2 = NodeId.of("n2");
    private final PeerAddressCandidates candidates = new PeerAddressCandidates(N2);
    private PeerResolver resolver = node -> place("configured");

    private static PeerAddress place(String host) {
        return new PeerAddress(N2, host, 1);
    }

    /** The host dialled next, and which of its addresses. */
    private String next() throws IOException {
        PeerAddressCandidates.Search search = candidates.next();
        PeerAddressCandidates.Candidate found = search.address(resolver);
        InetSocketAddress where =
                search.lookUp(
                        found,
                        (peer, dial) -> InetSocketAddress.createUnresolved(peer.host(), 1 + dial));
        candidates.markTried(found);
        return where.getHostString() + " " + (where.getPort() - 1);
    }

    @Test
    void orderIsConfiguredThenAdvertisedThenReported() throws IOException {
        candidates.addReported(place("heard"));
        candidates.addAdvertised(place("said"));
        assertThat(next()).isEqualTo("configured 0");
        assertThat(next()).isEqualTo("said 0");
        assertThat(next()).isEqualTo("heard 0");
        assertThat(next()).isEqualTo("configured 1"); // the next address of that name
        assertThat(next()).isEqualTo("said 1");
        candidates.onConnected();
        assertThat(next()).startsWith("configured");
    }

    @Test
    void newlyAdvertisedAddressFollowsTheConfiguredOne() throws IOException {
        candidates.addAdvertised(place("old"));
        assertThat(next()).isEqualTo("configured 0");
        assertThat(next()).isEqualTo("old 0");
        candidates.addAdvertised(place("new"));
        assertThat(next()).isEqualTo("new 0");
        candidates.addAdvertised(place("old"));
        assertThat(next()).isEqualTo("old 0");
    }

    @Test
    void sourceAddressFollowsTheAdvertisedOne() throws IOException {
        candidates.addReported(place("heard"));
        candidates.addAdvertised(place("said"), new InetSocketAddress("10.0.0.7", 50_000));
        assertThat(next()).isEqualTo("configured 0");
        assertThat(next()).isEqualTo("said 0");
        assertThat(next()).isEqualTo("10.0.0.7 0");
        assertThat(next()).isEqualTo("heard 0");
        assertThat(candidates.learned()).isEqualTo(place("said"));
    }

    /** Whoever dials that reaches itself. */
    @Test
    void wildcardAddressIsReplacedByTheSourceAddress() throws IOException {
        resolver = node -> null;
        candidates.addReported(place("::"));
        candidates.addAdvertised(place("0.0.0.0"), new InetSocketAddress("10.0.0.7", 50_000));
        assertThat(next()).isEqualTo("10.0.0.7 0");
        assertThat(next()).isEqualTo("10.0.0.7 1");
    }

    @Test
    void onlyTheNewestAddressesAreKept() throws IOException {
        resolver = node -> null;
        for (int i = 0; i < 10; i++) {
            candidates.addAdvertised(place("p" + i));
            candidates.addReported(place("h" + i));
        }
        assertThat(next() + next() + next()).isEqualTo("p9 0p8 0p7 0");
        assertThat(next() + next() + next()).isEqualTo("h9 0h8 0h7 0");
        assertThat(next()).isEqualTo("p9 1");
    }

    /** Behind NAT, neither the advertised address nor the source may be reachable. */
    @Test
    void reportedAddressIsTriedHoweverManyOthersAreKnown() throws IOException {
        resolver = node -> null;
        candidates.addReported(place("old"));
        candidates.addAdvertised(place("private"), new InetSocketAddress("10.0.0.7", 50_000));
        candidates.addReported(place("new"));
        candidates.addAdvertised(place("private"), new InetSocketAddress("10.0.0.8", 50_000));
        assertThat(next() + next() + next()).isEqualTo("private 010.0.0.8 010.0.0.7 0");
        assertThat(next()).isEqualTo("new 0");
    }

    @Test
    void resolverFailureIsReportedIfThereIsNoOtherCandidate() throws IOException {
        resolver =
                node -> {
                    throw new IOException("the registry is away");
                };
        assertThatThrownBy(this::next).hasMessageContaining("the registry is away");
        candidates.addAdvertised(place("said"));
        assertThat(next()).isEqualTo("said 0");
        resolver = node -> null;
        assertThatThrownBy(() -> new PeerAddressCandidates(N2).next().address(resolver))
                .hasMessageContaining("its address is unknown");
    }
}
