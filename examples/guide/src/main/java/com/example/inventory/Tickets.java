package com.example.inventory;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.node.RenewingSession;
import dev.lockstep.raft.node.TypedStateMachine;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.SnapshotSource;
import java.io.DataInputStream;
import java.io.IOException;

/** A typed state machine that sells numbered tickets. */
public final class Tickets extends TypedStateMachine<Tickets.Buy, Tickets.Count, Long> {
    public record Buy(String customer) {}

    public enum Count {
        SOLD,
        LEFT
    }

    public static final Codecs<Buy, Count, Long> CODECS =
            new Codecs<>(
                    Codec.of(buy -> Payload.of(buy.customer()), in -> new Buy(in.asString())),
                    Codec.of(count -> Payload.of(count.name()), in -> Count.valueOf(in.asString())),
                    Codec.of(Payload::of, Payload::asLong));

    private static final long SEATS = 100;
    private long sold;

    public Tickets() {
        super(CODECS);
    }

    @Override
    protected Long apply(Buy buy, Command entry, EventSink events) {
        if (sold == SEATS) {
            return 0L; // sold out
        }
        events.publish("sales", Payload.of(buy.customer()));
        return ++sold;
    }

    @Override
    protected Long read(Count count) {
        return count == Count.SOLD ? sold : SEATS - sold;
    }

    @Override
    public SnapshotSource snapshot() {
        long captured = sold;
        return out -> out.writeLong(captured);
    }

    @Override
    public void restore(DataInputStream in) throws IOException {
        sold = in.readLong();
    }

    static long buyTicket(RenewingSession<Buy, Long> session) {
        return session.propose(new Buy("Ada")).join();
    }
}
