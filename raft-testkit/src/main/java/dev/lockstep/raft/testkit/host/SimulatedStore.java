package dev.lockstep.raft.testkit.host;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.Note;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.spi.StoreFullException;
import dev.lockstep.raft.testkit.engine.Sometimes;
import dev.lockstep.raft.testkit.sim.SeededRandom;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Models an application's database, which commits in order and syncs in the background. It survives
 * restarts. A crash keeps a prefix of the commits that includes all synced ones.
 */
public final class SimulatedStore {
    private final SeededRandom random;
    private final Sometimes sometimes;
    private final BooleanSupplier isNearlyFull;

    /** Whether a restore clears the store first instead of replacing its contents atomically. */
    private final boolean clearsFirst;

    private final List<Commit> commits = new ArrayList<>();

    /** The number of durable commits. */
    private int synced;

    /**
     * One transaction.
     *
     * @param restored a snapshot that replaced all earlier state, or null
     */
    record Commit(@Nullable Payload restored, List<Command> commands, List<Note> notes) {}

    public SimulatedStore(SeededRandom random, Sometimes sometimes) {
        this(random, sometimes, () -> false);
    }

    /** Creates a store that refuses most writes while its disk is nearly full. */
    SimulatedStore(SeededRandom random, Sometimes sometimes, BooleanSupplier isNearlyFull) {
        this.isNearlyFull = isNearlyFull;
        this.random = random;
        this.sometimes = sometimes;
        this.clearsFirst = random.nextBoolean();
    }

    /** Drops a random suffix of the unsynced commits. The rest remain unsynced. */
    void crash() {
        int kept = synced + random.nextInt(commits.size() - synced + 1);
        if (kept < commits.size()) {
            sometimes.hit("own state: newest commits lost in a crash");
        }
        commits.subList(kept, commits.size()).clear();
    }

    void checkSpace(String call) throws StoreFullException {
        if (isNearlyFull.getAsBoolean() && random.nextInt(4) > 0) {
            sometimes.hit("own state: no space to " + call);
            throw new StoreFullException("no space to " + call);
        }
    }

    public void commit(Commit commit) {
        if (commit.restored() != null) {
            sometimes.hit("own state: restored from another replica's snapshot");
        }
        commits.add(commit);
    }

    void sync() {
        synced = commits.size();
    }

    /** Erases the store durably. */
    void clear() {
        commits.clear();
        synced = 0;
    }

    void beginRestore() {
        if (clearsFirst) {
            clear();
        }
    }

    /** Returns the notes as of the last commit. */
    List<Note> notes() {
        TreeMap<Long, Note> kept = new TreeMap<>();
        for (Commit commit : commits) {
            for (Note note : commit.notes()) {
                if (note.value() == null) {
                    kept.remove(note.key());
                } else {
                    kept.put(note.key(), note);
                }
            }
        }
        if (!kept.isEmpty()) {
            sometimes.hit("own state: found by a restart");
        }
        if (kept.size() > 2) {
            sometimes.hit("own state: answers of sessions found by a restart");
        }
        return List.copyOf(kept.values());
    }

    /** Replays all commits into a state machine that is in its initial state. */
    void loadInto(StateMachine fresh) throws IOException {
        for (Commit commit : commits) {
            Payload restored = commit.restored();
            if (restored != null) {
                fresh.restore(
                        new DataInputStream(new ByteArrayInputStream(restored.toByteArray())));
            }
            for (Command command : commit.commands()) {
                Payload unusedAnswer = fresh.apply(command);
            }
        }
    }
}
