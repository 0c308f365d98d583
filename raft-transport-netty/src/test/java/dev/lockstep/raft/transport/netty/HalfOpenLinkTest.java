package dev.lockstep.raft.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.model.Payload;
import io.netty.handler.ssl.SslProvider;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A link that swallows everything is found out, and replaced. */
@Tag("slow")
class HalfOpenLinkTest extends LeakChecked {
    private static final NettyOptions IMPATIENT =
            TestNet.FAST
                    .with()
                    .keepaliveInterval(Duration.ofMillis(50))
                    .keepaliveTimeout(Duration.ofMillis(500))
                    .build();

    @TempDir private Path folder;

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aHalfOpenLinkIsFoundAndDialledAgain(boolean isTls) throws Exception {
        TestAuthority authority = new TestAuthority(folder, "authority");
        try (TestNet net = new TestNet("n1", "n2")) {
            TestHost n2 =
                    net.start(
                            Samples.identity("n2", 1),
                            IMPATIENT,
                            isTls ? authority.issue("n2") : null,
                            SslProvider.JDK);
            try (HalfOpenLink link = new HalfOpenLink(n2.address())) {
                net.name("n2", link.address());
                TestHost n1 =
                        net.start(
                                Samples.identity("n1", 1),
                                IMPATIENT,
                                isTls ? authority.issue("n1") : null,
                                SslProvider.JDK);
                n1.awaitEvent("connected n2");
                assertThat(n1.send("n2", Samples.append("n1", 1, Payload.of(1)))).isTrue();
                n2.awaitReceived(1);

                link.swallow();
                assertThat(n1.send("n2", Samples.append("n1", 2, Payload.of(2)))).isTrue();
                n1.awaitEvent("disconnected n2");
                n1.awaitEvents("connected n2", 2);
                assertThat(n1.counters().keepaliveTimeouts()).isPositive();
                await().until(
                                () ->
                                        n1.send("n2", Samples.append("n1", 3, Payload.of(3)))
                                                && n2.received.size() > 1);
                assertThat(n2.received.get(1)).isEqualTo(Samples.append("n1", 3, Payload.of(3)));
                assertThat(n1.refusals).isEmpty();
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLinkThatIsBusyWithOneLargeFrameIsKept(boolean isTls) throws Exception {
        NettyOptions busy = IMPATIENT.with().keepaliveTimeout(Duration.ofSeconds(1)).build();
        TestAuthority authority = new TestAuthority(folder, "authority");
        try (TestNet net = new TestNet("n1", "n2")) {
            TestHost n2 =
                    net.start(
                            Samples.identity("n2", 1),
                            busy,
                            isTls ? authority.issue("n2") : null,
                            SslProvider.JDK);
            try (HalfOpenLink link = new HalfOpenLink(n2.address())) {
                link.pauseNanos = 4_000_000;
                net.name("n2", link.address());
                TestHost n1 =
                        net.start(
                                Samples.identity("n1", 1),
                                busy,
                                isTls ? authority.issue("n1") : null,
                                SslProvider.JDK);
                n1.awaitEvent("connected n2");
                Payload large = Payload.wrap(new byte[4 << 20]); // takes more than 2 s
                assertThat(n1.send("n2", Samples.append("n1", 1, large))).isTrue();
                await().until(
                                () ->
                                        !n2.received.isEmpty()
                                                || n1.events.contains("disconnected n2"));
                assertThat(n2.received).hasSize(1);
                assertThat(n1.counters().keepaliveTimeouts()).isZero();
            }
        }
    }
}
