package com.example.inventory;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.Stamped;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.Subscription;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.PublishingStateMachine;
import dev.lockstep.raft.spi.ReadLevel;
import dev.lockstep.raft.spi.SnapshotSource;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.function.Consumer;

/** A replicated price that publishes its changes. */
final class Price implements PublishingStateMachine {
    private Payload price = Payload.EMPTY;

    @Override
    public Payload apply(Command command, EventSink events) {
        price = command.payload();
        events.publish("price/apple", price);
        return Payload.EMPTY;
    }

    @Override
    public Payload query(Payload query) {
        return price;
    }

    @Override
    public SnapshotSource snapshot() {
        byte[] saved = price.toByteArray();
        return out -> out.write(saved);
    }

    @Override
    public void restore(DataInputStream in) throws IOException {
        price = Payload.wrap(in.readAllBytes());
    }

    static Subscription watch(GroupClient group, Consumer<Payload> display) {
        Stamped current = group.readStamped(Payload.EMPTY, ReadLevel.LINEARIZABLE).join();
        display.accept(current.answer());
        return group.subscribe(
                "price/",
                current.index(),
                batch -> batch.events().forEach(event -> display.accept(event.data())));
    }
}
