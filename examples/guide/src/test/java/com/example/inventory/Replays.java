package com.example.inventory;

import dev.lockstep.raft.storage.tools.Replay;
import java.io.IOException;
import java.nio.file.Path;

/** The samples of the replay guide. */
final class Replays {
    private Replays() {}

    static void printCommands(Path directory) throws IOException {
        try (var replay = Replay.of(directory, "stock").open(Inventory::new, Inventory.CODECS)) {
            for (var step = replay.next(); step != null; step = replay.next()) {
                System.out.println(step.index() + ": " + step.command() + " -> " + step.result());
            }
        }
    }

    static void reproduce(Path directory, long failedIndex) throws IOException {
        try (var replay = Replay.of(directory, "stock").open(Inventory::new, Inventory.CODECS)) {
            replay.runTo(failedIndex - 1);
            replay.next(); // set a breakpoint here
        }
    }

    static void compare(Path n1, Path n2) throws IOException {
        try (var first = Replay.of(n1, "stock").open(Inventory::new, Inventory.CODECS);
                var second = Replay.of(n2, "stock").open(Inventory::new, Inventory.CODECS)) {
            first.firstDifference(second).ifPresent(System.out::println);
        }
    }
}
