package dev.lockstep.raft.runtime.replica;

import dev.lockstep.raft.message.ForwardProposal;
import dev.lockstep.raft.message.ProposalReply;
import dev.lockstep.raft.spi.Envelope;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Passes received messages to their groups' turns. Those that the transport decodes on the loop are
 * collected first, so that a run of forwarded commands or results takes one task. Confined to the
 * core loop.
 */
final class Arrivals {
    /** Bounds the messages that wait for the end of the transport's batch. */
    private static final int MAX_COLLECTED = 256;

    private final CoreLoop loop;

    /** Replaced for each batch, because G1 rescans an old array after each store. */
    private @Nullable List<Envelope> collected;

    Arrivals(CoreLoop loop) {
        this.loop = loop;
    }

    /** Adds a message, which reaches its turn at the latest with {@link #deliverCollected}. */
    void collect(Envelope envelope) {
        if (collected == null) {
            collected = new ArrayList<>();
        }
        collected.add(envelope);
        if (collected.size() == MAX_COLLECTED) {
            deliverCollected();
        }
    }

    void deliverCollected() {
        List<Envelope> batch = collected;
        if (batch == null) {
            return;
        }
        collected = null;
        for (int from = 0; from < batch.size(); ) {
            int until = endOfRun(batch, from);
            if (until == from + 1) {
                deliver(batch.get(from));
            } else {
                deliverRun(batch.subList(from, until));
            }
            from = until;
        }
    }

    private static int endOfRun(List<Envelope> batch, int from) {
        long group = batch.get(from).group();
        int until = from;
        while (until < batch.size()
                && isForwarding(batch.get(until))
                && batch.get(until).group() == group) {
            until++;
        }
        return Math.max(until, from + 1);
    }

    static boolean isForwarding(Envelope envelope) {
        return envelope.message() instanceof ForwardProposal
                || envelope.message() instanceof ProposalReply;
    }

    /** Passes a message on at once. It is dropped if its group is not open on this loop. */
    void deliver(Envelope envelope) {
        if (!loop.failureDetector().received(envelope.from().node(), envelope.message())) {
            GroupTurn turn = turnOf(envelope);
            if (turn != null) {
                turn.arrived(envelope.from(), envelope.message());
            }
        }
    }

    /** Passes forwarded commands or results of one group on at once. */
    void deliverRun(List<Envelope> run) {
        GroupTurn turn = turnOf(run.get(0));
        if (turn != null) {
            turn.arrived(run);
        }
    }

    private @Nullable GroupTurn turnOf(Envelope envelope) {
        GroupTurn turn = loop.owners().get(envelope.group());
        return turn != null && turn.loop() == loop ? turn : null;
    }
}
