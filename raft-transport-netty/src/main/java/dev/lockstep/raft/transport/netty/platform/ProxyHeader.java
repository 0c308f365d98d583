package dev.lockstep.raft.transport.netty.platform;

import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/** Recognizes the PROXY protocol, whose header a proxy sends in one write ahead of all data. */
public final class ProxyHeader {
    private static final int VERSION_1 = 0x50524F58; // "PROX"
    private static final int VERSION_2 = 0x0D0A0D0A;

    private ProxyHeader() {}

    /** Returns why a connection with these first bytes is unusable, or null if it has no header. */
    public static @Nullable String problemOf(ByteBuf first) {
        int start = first.readableBytes() < Integer.BYTES ? 0 : first.getInt(first.readerIndex());
        if (start != VERSION_1 && start != VERSION_2) {
            return null;
        }
        return "it sent a header of the PROXY protocol, version "
                + (start == VERSION_1 ? 1 : 2)
                + ", which Lockstep does not support. Turn that protocol off in the proxy or load"
                + " balancer (send-proxy in HAProxy, proxy_protocol in nginx)";
    }
}
