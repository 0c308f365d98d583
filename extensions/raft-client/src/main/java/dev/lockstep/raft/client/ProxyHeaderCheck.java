package dev.lockstep.raft.client;

import dev.lockstep.raft.transport.netty.platform.ProxyHeader;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.function.Consumer;

/** Refuses a connection that starts with the PROXY protocol, before TLS or framing misreads it. */
final class ProxyHeaderCheck extends ChannelInboundHandlerAdapter {
    private final Consumer<String> refusal;

    ProxyHeaderCheck(Consumer<String> refusal) {
        this.refusal = refusal;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf in = (ByteBuf) message;
        String problem = ProxyHeader.problemOf(in);
        context.pipeline().remove(this);
        if (problem == null) {
            context.fireChannelRead(in);
        } else {
            in.release();
            refusal.accept(problem);
        }
    }
}
