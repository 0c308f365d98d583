package dev.lockstep.raft.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Envelope;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class CorruptLinkTest extends LeakChecked {
    @Test
    void changedEntryIsDiscardedAndANewConnectionCarriesItsRetry() throws IOException {
        Envelope entry = Samples.append("n1", 1, Payload.wrap(new byte[1 << 20]));
        try (TestNet net = new TestNet("n1", "n2")) {
            TestHost n2 = net.startUnnamed(Samples.identity("n2", 1), TestNet.FAST);
            try (HalfOpenLink link = new HalfOpenLink(n2.address())) {
                net.name("n2", link.address());
                TestHost n1 = net.start("n1");
                n1.awaitEvent("connected n2");

                link.changedOffset = 500_000;
                assertThat(n1.send("n2", entry)).isTrue();
                n1.awaitEvents("connected n2", 2);
                assertThat(n2.received).isEmpty();
                assertThat(n2.counters().malformed()).isOne();

                link.changedOffset = -1;
                assertThat(n1.send("n2", entry)).isTrue();
                n2.awaitReceived(1);
                assertThat(n2.received).containsExactly(entry);
            }
        }
    }
}
