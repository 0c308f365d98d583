package dev.lockstep.raft.testkit.diagnosis;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.sim.SeededRandom;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;

/** A bank ledger with one planted bug, or none. Its snapshots list the accounts in random order. */
public class Ledger implements StateMachine {
    /** Each bug with the words that must explain it. */
    public enum Bug {
        NONE(""),
        RETURNS_CLOCK("reads the system clock"),
        STORES_CLOCK("reads the system clock"),
        RANDOM_RECEIPT("Look for random numbers"),
        IDENTITY_ORDER("iteration order differs between instances"),
        IDENTITY_STATE_HASH("stateHash() differs"),
        QUERY_OPENS_ACCOUNT("query() changes the state"),
        STATIC_ACCOUNTS("instances share state"),
        STATIC_RECEIPTS("static fields that apply() changes: SHARED_RECEIPTS"),
        APPLY_THROWS("threw java.lang.IllegalStateException: overdrawn"),
        FIELD_NOT_SAVED("state is missing from the snapshot"),
        SNAPSHOT_NOT_COPIED("snapshot shares mutable state"),
        SNAPSHOT_RESETS_FIELD("taking a snapshot changes the state"),
        SNAPSHOT_THROWS("snapshot() threw java.lang.UnsupportedOperationException"),
        WRITE_THROWS("writeTo() threw java.io.IOException"),
        RESTORE_DOES_NOT_CLEAR("restore() does not clear"),
        RESTORE_READS_TOO_LITTLE("restore() reads too little: it left 8 of"),
        RESTORE_READS_TOO_MUCH("restore() threw java.io.EOFException");

        final String explanation;

        Bug(String explanation) {
            this.explanation = explanation;
        }
    }

    private static final Map<String, Long> SHARED_ACCOUNTS = new TreeMap<>();
    private static final AtomicLong SHARED_RECEIPTS = new AtomicLong();

    private final Bug bug;
    private final Map<String, Long> accounts;
    private long receipts;
    private long updatedMillis;

    public Ledger(Bug bug) {
        this.bug = bug;
        this.accounts = bug == Bug.STATIC_ACCOUNTS ? SHARED_ACCOUNTS : new TreeMap<>();
    }

    static Payload command(SeededRandom random) {
        return Payload.of(
                random.pick(List.of("deposit", "deposit", "withdraw", "close"))
                        + " a"
                        + random.nextInt(12)
                        + " "
                        + random.nextInt(1, 100));
    }

    static Payload question(SeededRandom random) {
        return Payload.of(random.chance(0.3) ? "accounts" : "a" + random.nextInt(12));
    }

    List<Object> state() {
        return List.of(accounts, receipts, updatedMillis);
    }

    @Override
    public Payload apply(Command command) {
        String[] words = command.payload().asString().split(" ", -1);
        long amount = Long.parseLong(words[2]);
        long balance = accounts.getOrDefault(words[1], 0L);
        if (words[0].equals("close")) {
            accounts.remove(words[1]);
        } else if (words[0].equals("deposit")) {
            accounts.put(words[1], balance + amount);
        } else if (balance >= amount) {
            accounts.put(words[1], balance - amount);
        } else if (bug == Bug.APPLY_THROWS) {
            throw new IllegalStateException("overdrawn");
        }
        updatedMillis =
                bug == Bug.STORES_CLOCK ? System.currentTimeMillis() : command.timestampMillis();
        return Payload.of("previous balance " + balance + ", receipt " + nextReceipt());
    }

    private long nextReceipt() {
        return switch (bug) {
            case RETURNS_CLOCK -> System.currentTimeMillis();
            case RANDOM_RECEIPT -> ThreadLocalRandom.current().nextInt(1_000_000);
            case STATIC_RECEIPTS -> SHARED_RECEIPTS.incrementAndGet();
            default -> ++receipts;
        };
    }

    @Override
    public Payload query(Payload query) {
        String name = query.asString();
        if (name.equals("accounts")) {
            Map<Object, String> names =
                    bug == Bug.IDENTITY_ORDER ? new HashMap<>() : new LinkedHashMap<>();
            accounts.keySet().forEach(each -> names.put(new Object(), each));
            return Payload.of(String.join(" ", names.values()));
        }
        if (bug == Bug.QUERY_OPENS_ACCOUNT) {
            accounts.putIfAbsent(name, 0L);
        }
        return Payload.of("balance " + accounts.getOrDefault(name, 0L));
    }

    @Override
    public OptionalLong stateHash() {
        return bug == Bug.IDENTITY_STATE_HASH ? OptionalLong.of(hashCode()) : OptionalLong.empty();
    }

    @Override
    public SnapshotSource snapshot() {
        if (bug == Bug.SNAPSHOT_THROWS) {
            throw new UnsupportedOperationException("no snapshots");
        }
        Map<String, Long> saved =
                bug == Bug.SNAPSHOT_NOT_COPIED ? accounts : new TreeMap<>(accounts);
        long savedReceipts = receipts;
        long savedMillis = updatedMillis;
        if (bug == Bug.SNAPSHOT_RESETS_FIELD) {
            receipts = 0;
        }
        return out -> {
            if (bug == Bug.WRITE_THROWS) {
                throw new IOException("not serializable");
            }
            List<String> names = new ArrayList<>(saved.keySet());
            Collections.shuffle(names);
            out.writeLong(savedMillis);
            out.writeInt(names.size());
            for (String name : names) {
                out.writeUTF(name);
                out.writeLong(saved.get(name));
            }
            if (bug != Bug.FIELD_NOT_SAVED) {
                out.writeLong(savedReceipts);
            }
        };
    }

    @Override
    public void restore(DataInputStream in) throws IOException {
        if (bug != Bug.RESTORE_DOES_NOT_CLEAR) {
            accounts.clear();
        }
        updatedMillis = in.readLong();
        for (int left = in.readInt(); left > 0; left--) {
            accounts.put(in.readUTF(), in.readLong());
        }
        if (bug != Bug.FIELD_NOT_SAVED && bug != Bug.RESTORE_READS_TOO_LITTLE) {
            receipts = in.readLong();
        }
        if (bug == Bug.RESTORE_READS_TOO_MUCH) {
            in.readLong();
        }
    }
}
