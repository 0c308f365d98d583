package com.example.inventory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.example.inventory.Inventory.Add;
import com.example.inventory.Inventory.Available;
import com.example.inventory.Inventory.Count;
import com.example.inventory.Inventory.Expire;
import com.example.inventory.Inventory.Reserve;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.PublishedEvent;
import dev.lockstep.raft.spi.ScheduledCommand;
import dev.lockstep.raft.testkit.StateMachineFixture;
import java.util.List;
import org.junit.jupiter.api.Test;

class InventoryUnitTest {
    @Test
    void reservationExpires() {
        var inventory = StateMachineFixture.of(Inventory::new, Inventory.CODECS);
        inventory.apply(new Add("apple", 5));
        assertEquals(new Available(3), inventory.at(1_000).apply(new Reserve("o1", "apple", 2)));

        inventory.restoreFromSnapshot(); // continues with a new instance
        assertEquals(ScheduledCommand.at(31_000, new Expire()), inventory.nextTimer());
        inventory.fireTimer();
        assertEquals(new Available(5), inventory.read(new Count("apple")));
        assertNull(inventory.nextTimer());
    }

    @Test
    void priceIsPublished() {
        var price = StateMachineFixture.of(Price::new);
        price.apply(Payload.of("120"));
        assertEquals(List.of(new PublishedEvent("price/apple", Payload.of("120"))), price.events());
    }
}
