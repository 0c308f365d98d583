package dev.lockstep.examples.kv.store;

import dev.lockstep.examples.kv.notification.EventClasses;
import dev.lockstep.raft.model.Payload;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.zip.CRC32;

/** A seeded history of mass expiries and flushes, and a checksum of all that a replica shows. */
final class MassRemovalHistory {
    private final Fixture kv = new Fixture();
    private final CRC32 checksum = new CRC32();
    private final Random random;
    private final int keys;
    private long now = 1;

    MassRemovalHistory(long seed, int keys) {
        this.random = new Random(seed);
        this.keys = keys;
    }

    long run(int rounds) throws IOException {
        for (int round = 0; round < rounds; round++) {
            List<Operation> fill = new ArrayList<>();
            for (int i = 0; i < keys; i++) {
                fill.add(set("k" + i));
                if (fill.size() == 1000) {
                    apply(fill);
                    fill.clear();
                }
            }
            now += round % 2 == 0 ? 95 : 5;
            for (int step = 0; step < 12; step++) {
                now += random.nextInt(3);
                apply(operations(8));
                if (step == 2) {
                    snapshot();
                }
            }
            List<Operation> transaction = operations(8);
            transaction.add(new KeyWrite.Flush());
            transaction.addAll(operations(8));
            if (round % 3 == 1) {
                transaction.add(Fixture.set("big", "x".repeat(800_000)));
                transaction.addAll(List.of(Fixture.get("big"), Fixture.get("big")));
                transaction.add(Fixture.get("big")); // exceeds the reply limit
            }
            Key watched = Key.of("k" + random.nextInt(keys));
            List<Transaction.Watch> watches =
                    round % 4 == 3 ? List.of(new Transaction.Watch(watched, 1)) : List.of();
            apply(List.of(new Transaction(watches, transaction)));
            snapshot();
            String events = round % 4 < 2 ? "KEAn" : "";
            apply(List.of(new Write.SelectEvents(EventClasses.parse(events), false)));
        }
        return checksum.getValue();
    }

    private List<Operation> operations(int count) {
        List<Operation> operations = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            String key = "k" + random.nextInt(keys);
            operations.add(
                    switch (random.nextInt(9)) {
                        case 0 -> Fixture.get(key);
                        case 1 -> new Write.Delete(List.of(Key.of(key)));
                        case 2 -> new Read.CountAll();
                        case 3 -> new KeyRead.RandomKey(random.nextLong());
                        case 4 -> new Read.Scan(Key.of(key).hash(), 20, Payload.of("*[1-5]?"));
                        case 5 -> new Read.KeysMatching(Payload.of("k*12*3"));
                        case 6 -> new Read.Revision(List.of(Key.of(key)));
                        default -> set(key);
                    });
        }
        return operations;
    }

    private Operation set(String key) {
        long lifetime = random.nextInt(50) == 0 ? Write.Set.FOREVER : 1 + random.nextInt(100);
        return Fixture.set(key, "v".repeat(random.nextInt(20)), lifetime);
    }

    private void apply(List<Operation> operations) {
        Payload replies =
                kv.store.apply(
                        kv.command(now, new Request.Batch(operations)),
                        (topic, key) -> add(topic + key.asString()));
        checksum.update(replies.asByteBuffer());
        add(kv.store.counts() + " " + kv.store.memory());
    }

    private void snapshot() throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        kv.store.snapshot().writeTo(new DataOutputStream(bytes));
        checksum.update(bytes.toByteArray());
        add(kv.digest().hash());
        if (random.nextInt(4) == 0) {
            kv.store.restore(new DataInputStream(new ByteArrayInputStream(bytes.toByteArray())));
        }
    }

    private void add(String text) {
        checksum.update(Payload.of(text).asByteBuffer());
    }
}
