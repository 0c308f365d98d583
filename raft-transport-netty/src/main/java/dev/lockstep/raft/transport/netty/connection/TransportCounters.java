package dev.lockstep.raft.transport.netty.connection;

import java.util.concurrent.atomic.LongAdder;

/** The live counters from which the exported {@code NettyCounters} is read. Thread-safe. */
public final class TransportCounters {
    public final LongAdder framesSent = new LongAdder();
    public final LongAdder framesReceived = new LongAdder();
    public final LongAdder bytesReceived = new LongAdder();
    public final LongAdder sendsRefused = new LongAdder();
    public final LongAdder connectionsRefused = new LongAdder();
    public final LongAdder malformed = new LongAdder();
    public final LongAdder oversize = new LongAdder();
    public final LongAdder handshakeTimeouts = new LongAdder();
    public final LongAdder keepaliveTimeouts = new LongAdder();
    public final LongAdder unknownDropped = new LongAdder();
    public final LongAdder receiverFailures = new LongAdder();
}
