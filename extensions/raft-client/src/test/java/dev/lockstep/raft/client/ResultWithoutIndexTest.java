package dev.lockstep.raft.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.client.wire.Request;
import dev.lockstep.raft.client.wire.Response;
import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SessionId;
import dev.lockstep.raft.model.Stamped;
import dev.lockstep.raft.node.RaftSession;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Runs a session against a host that cannot be told from one of 0.10, but reports no index. */
class ResultWithoutIndexTest {
    private static final Payload ANSWER = Payload.of("answer");

    @Test
    void onlyACallThatNeedsTheIndexFails() throws IOException {
        try (ServerSocket server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
                RaftClient client =
                        TestCluster.seeded("127.0.0.1:" + server.getLocalPort()).build()) {
            new Thread(() -> acceptAll(server)).start();
            RaftSession session = client.group("g").openSession().join();

            assertThat(session.propose(Payload.EMPTY).join()).isEqualTo(ANSWER);
            assertThat(TestCluster.failure(session.proposeStamped(Payload.EMPTY)))
                    .isInstanceOf(OutcomeUnknown.class)
                    .hasMessageContainingAll("took effect", "Upgrade all hosts to 0.10");
        }
    }

    private static void acceptAll(ServerSocket server) {
        while (!server.isClosed()) {
            try (Socket socket = server.accept()) {
                serve(socket);
            } catch (IOException closed) {
                // The client dials again if it needs a connection.
            }
        }
    }

    private static void serve(Socket socket) throws IOException {
        var welcome = new Response.Welcome(1, 2, new ClusterId("test"), NodeId.of("n1"), 1024, "");
        socket.getOutputStream().write(Frames.frame(0, welcome, 0));
        DataInputStream in = new DataInputStream(socket.getInputStream());
        for (int number = 1; ; number++) {
            byte[] frame = new byte[in.readInt()];
            int unusedChecksum = in.readInt();
            in.readFully(frame);
            ByteBuf body = Unpooled.wrappedBuffer(frame);
            long id = body.readLong();
            Request request = Request.read(body);
            id = request instanceof Request.Hello ? 0 : id;
            socket.getOutputStream().write(Frames.frame(id, responseTo(request), number));
        }
    }

    private static Response responseTo(Request request) {
        if (request instanceof Request.Describe) {
            return new Response.View(Response.View.LEADER, 1, List.of(), new UUID(1, 2));
        } else if (request instanceof Request.OpenSession open) {
            return new Response.Session(new SessionId(1, open.nonce()), 60_000, 10);
        }
        return request instanceof Request.ProposeOnce
                ? new Response.Result(new Stamped(0, ANSWER))
                : new Response.Done();
    }
}
