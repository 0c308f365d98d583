package dev.lockstep.raft.client.routing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.client.Frames;
import dev.lockstep.raft.client.wire.Body;
import dev.lockstep.raft.client.wire.NetworkLoop;
import dev.lockstep.raft.client.wire.Request;
import dev.lockstep.raft.client.wire.Response;
import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ConnectionTest {
    private static final ClientSettings SETTINGS =
            new ClientSettings(
                    new ClusterId("test"),
                    List.of(),
                    null,
                    true,
                    new Request.Hello(2, ""),
                    Duration.ofMinutes(1));

    private final Connection connection =
            new Connection(null, SETTINGS, null, olderHost(), null, null);
    private final EmbeddedChannel channel = new EmbeddedChannel(connection);
    private final List<Response> responses = new ArrayList<>();

    private static Dialer.Known olderHost() {
        Dialer.Known known = new Dialer.Known();
        known.isOlder = true;
        return known;
    }

    private static ByteBuf frame(Body content) {
        return Unpooled.buffer().writeBytes(Frames.frame(0, content));
    }

    private static ByteBuf heartbeat() {
        return frame(new Response.Done());
    }

    private void receiveEachSecond(int seconds, Supplier<ByteBuf> bytes) {
        for (int i = 0; i < seconds; i++) {
            channel.writeInbound(bytes.get());
            connection.tick(1000);
        }
    }

    @BeforeEach
    void connectAndAwaitAResponse() {
        channel.writeInbound(
                frame(new Response.Welcome(1, 1, SETTINGS.cluster(), NodeId.of("n1"), 1 << 20)),
                heartbeat());
        connection.send(new Request.Ping(), responses::add);
    }

    @AfterEach
    void close() {
        channel.finishAndReleaseAll();
    }

    @Test
    void clientUsesVersionOneWithAnOlderHost() {
        channel.runPendingTasks();
        ByteBuf sent = channel.readOutbound();
        ByteBuf hello = frame(new Request.Hello(1, ""));
        assertThat(sent.readSlice(hello.readableBytes())).isEqualTo(hello);
        sent.release();
    }

    @Test
    void earlyHeaderIsGivenUpForAnOlderHost() {
        Dialer.Known known = new Dialer.Known();
        NetworkLoop loop = new NetworkLoop("test", null);
        loop.close(() -> {}); // the connection needs only its nonces
        Connection first = new Connection(null, SETTINGS, loop, known, null, null);
        EmbeddedChannel early = new EmbeddedChannel(first);

        early.writeInbound(
                frame(new Response.Welcome(1, 1, SETTINGS.cluster(), NodeId.of("n1"), 1 << 20)));

        assertThat(first.isClosed()).isTrue();
        assertThat(known.isOlder).isTrue();
        early.finishAndReleaseAll();
    }

    @Test
    void heartbeatsKeepTheConnectionOpen() {
        receiveEachSecond(20, ConnectionTest::heartbeat);
        assertThat(connection.isClosed()).isFalse();
    }

    private void answer(long id) {
        channel.writeInbound(Unpooled.buffer().writeBytes(Frames.frame(id, new Response.Done())));
    }

    @Test
    void confirmedRenewalKeepsTheConnection() {
        connection.renewToken("new");
        long later = connection.send(new Request.Ping(), responses::add);
        for (long id = 1; id <= later; id++) {
            answer(id);
        }
        assertThat(connection.isClosed()).isFalse();
    }

    @Test
    void ignoredRenewalEndsTheConnectionAfterItsCommands() {
        long command = connection.send(new Request.Propose("g", 1, Payload.EMPTY), responses::add);
        connection.renewToken("new");
        answer(connection.send(new Request.Ping(), responses::add));
        assertThat(connection.isClosed()).isTrue();
        responses.clear();
        answer(command);
        assertThat(responses).containsExactly(new Response.Done());
        assertThat(channel.isOpen()).isFalse();
    }

    private long sendCommandAndPause() {
        long id = connection.send(new Request.Propose("g", 1, Payload.EMPTY), responses::add);
        connection.tick(6000);
        assertThat(connection.isClosed()).isTrue();
        assertThat(responses).singleElement().isInstanceOf(Response.Failure.class);
        assertThat(channel.isOpen()).isTrue();
        responses.clear();
        return id;
    }

    @Test
    void commandIsAnsweredAfterALongSilence() {
        long id = sendCommandAndPause();
        channel.writeInbound(Unpooled.buffer().writeBytes(Frames.frame(id, new Response.Done())));
        assertThat(responses).containsExactly(new Response.Done());
        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void silentSocketClosesWhenItsLastCommandIsWithdrawn() {
        connection.withdraw(sendCommandAndPause(), true);
        channel.runPendingTasks();
        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void commandOnASilentSocketFailsWhenThatBreaks() {
        sendCommandAndPause();
        channel.close().syncUninterruptibly();
        assertThat(((Response.Failure) responses.get(0)).cause())
                .isInstanceOf(OutcomeUnknown.class);
    }

    @Test
    void largeResponseMayArriveSlowly() {
        channel.writeInbound(Unpooled.copyInt(1 << 24, 0));
        receiveEachSecond(20, () -> Unpooled.wrappedBuffer(new byte[4096]));
        assertThat(connection.isClosed()).isFalse();
    }

    @Test
    void frameWithACorruptLengthTimesOutAlthoughItAbsorbsHeartbeats() {
        channel.writeInbound(heartbeat().setByte(0, 1).writeZero(100_000));
        receiveEachSecond(5, ConnectionTest::heartbeat);
        assertThat(connection.isClosed()).isTrue();
        assertThat(((Response.Failure) responses.get(0)).cause())
                .isInstanceOf(OutcomeUnknown.class);
    }
}
