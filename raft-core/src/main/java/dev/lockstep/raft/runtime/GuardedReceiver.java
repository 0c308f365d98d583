package dev.lockstep.raft.runtime;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.runtime.loop.FailStop;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.spi.LinkDelay;
import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.PeerBoots;
import dev.lockstep.raft.spi.Transport;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Stops the host if a JVM error interrupts a call from the transport, and ignores the transport
 * from then on. Uses no lambdas, because allocating one could fail outside the guard.
 */
record GuardedReceiver(Transport.Receiver delegate, FailStop failStop)
        implements Transport.Receiver {
    @Override
    public PeerBoots peerBoots() {
        return delegate.peerBoots();
    }

    @Override
    public MemoryBudget memory() {
        return delegate.memory();
    }

    @Override
    public void linkDelays(Function<NodeId, LinkDelay> delays) {
        delegate.linkDelays(delays);
    }

    @Override
    public boolean isBacklogged() {
        return delegate.isBacklogged();
    }

    @Override
    public void received(Envelope envelope) {
        try {
            if (!failStop.hasFailed()) {
                delegate.received(envelope);
            }
        } catch (VirtualMachineError | LinkageError e) {
            failed(e);
        }
    }

    @Override
    public void receivedRun(List<Envelope> run) {
        try {
            if (!failStop.hasFailed()) {
                delegate.receivedRun(run);
            }
        } catch (VirtualMachineError | LinkageError e) {
            failed(e);
        }
    }

    @Override
    public void endOfBatch() {
        try {
            if (!failStop.hasFailed()) {
                delegate.endOfBatch();
            }
        } catch (VirtualMachineError | LinkageError e) {
            failed(e);
        }
    }

    @Override
    public void connected(NodeId peer) {
        try {
            if (!failStop.hasFailed()) {
                delegate.connected(peer);
            }
        } catch (VirtualMachineError | LinkageError e) {
            failed(e);
        }
    }

    @Override
    public void notListening(NodeId peer) {
        try {
            if (!failStop.hasFailed()) {
                delegate.notListening(peer);
            }
        } catch (VirtualMachineError | LinkageError e) {
            failed(e);
        }
    }

    @Override
    public void disconnected(NodeId peer) {
        try {
            if (!failStop.hasFailed()) {
                delegate.disconnected(peer);
            }
        } catch (VirtualMachineError | LinkageError e) {
            failed(e);
        }
    }

    @Override
    public void refused(@Nullable NodeId peer, Fault fault) {
        try {
            if (!failStop.hasFailed()) {
                delegate.refused(peer, fault);
            }
        } catch (VirtualMachineError | LinkageError e) {
            failed(e);
        }
    }

    @Override
    public void failed(Throwable cause) {
        failStop.fail(cause);
    }
}
