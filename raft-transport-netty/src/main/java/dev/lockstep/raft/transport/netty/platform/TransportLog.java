package dev.lockstep.raft.transport.netty.platform;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The one logger of the transport. Applications configure it by the name of the public class. */
public final class TransportLog {
    public static final Logger LOG =
            LoggerFactory.getLogger("dev.lockstep.raft.transport.netty.NettyTransport");

    private TransportLog() {}
}
