package dev.lockstep.raft.testkit.contract;

import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.spi.Transport;
import dev.lockstep.raft.transport.netty.NettyTransport;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;

/**
 * The contract permits a transport that loses messages, sends without a flush and shares no loop.
 */
@Tag("long")
class LossyTransportContractTest extends PlaintextContractTest {
    @Override
    protected Transport transport(ClusterId cluster, NodeId node) {
        Transport real = NettyTransport.plaintext(SMALL_FRAMES);
        AtomicInteger arrivals = new AtomicInteger();
        return Intercept.around(
                Transport.class,
                real,
                (method, args, proceed) -> {
                    if (method.equals("start")) {
                        args[2] =
                                Intercept.around(
                                        Transport.Receiver.class,
                                        (Transport.Receiver) args[2],
                                        (event, unused, deliver) ->
                                                event.equals("received")
                                                                && arrivals.incrementAndGet() % 20
                                                                        == 1
                                                        ? null
                                                        : deliver.call());
                    }
                    Object result = proceed.call();
                    if (method.equals("send")) {
                        real.flush();
                    }
                    return method.equals("loop") ? null : result;
                });
    }
}
