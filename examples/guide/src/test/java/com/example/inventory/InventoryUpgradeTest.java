package com.example.inventory;

import com.example.inventory.Inventory.Add;
import com.example.inventory.Inventory.Count;
import com.example.inventory.Inventory.Reserve;
import dev.lockstep.raft.testkit.upgrade.UpgradeCheck;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class InventoryUpgradeTest {
    @Test
    void dataOfEarlierReleasesStillLoads() {
        Path directory = Path.of("src/test/releases");
        var check =
                UpgradeCheck.of(Inventory::new, Inventory.CODECS)
                        .commands(new Add("apple", 5), new Reserve("o1", "apple", 2))
                        .queries(new Count("apple"), new Count("pear"));
        String release = System.getProperty("record");
        if (release != null) {
            check.record(directory, release);
        }
        check.verify(directory);
    }
}
