package dev.lockstep.raft.runtime.apply;

import dev.lockstep.raft.core.divergence.ComparisonKind;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.StateHash;
import dev.lockstep.raft.runtime.loop.JvmErrors;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Hashes a replica's state at three points: for a comparison entry, at the index that the previous
 * process recorded, and when the replica closes. It calls a plain {@code stateHash} itself, and
 * leaves a hasher to {@link StateHashing}. Confined to the apply queue unless noted.
 */
public final class ReplicaHashes {
    private static final long NEVER = Long.MAX_VALUE;

    private final Applier applier;
    private final HashBudget hostBudget;

    /** Null unless the state machine has a hasher. */
    private @Nullable StateHashing hashing;

    /** Null until {@code stateHash} has returned a value. */
    private volatile HashBudget.@Nullable Account plain;

    /** The index at which the replay is checked, until it has been reached. */
    private volatile long replayIndex = NEVER;

    /** Whether the latest call of {@code stateHash} threw, which has been logged. */
    private boolean hasThrown;

    private boolean comparesOnOpen = true;

    /** Whether a state machine offers a hash. */
    public enum Offer {
        OFFERED,
        NONE,
        THROWS
    }

    ReplicaHashes(Applier applier, HashBudget hostBudget) {
        this.applier = applier;

        this.hostBudget = hostBudget;
    }

    /**
     * Sets what runs the hasher, if there is one. Called before the first entry.
     *
     * @param comparesOnOpen false withholds a plain hash, except at multiples of an index
     */
    public void configure(@Nullable StateHashing hashing, boolean comparesOnOpen) {
        this.hashing = hashing;
        this.comparesOnOpen = comparesOnOpen;
    }

    @Nullable StateHashing hashing() {
        return hashing;
    }

    /** Returns the account of the hashes by time, or null if there are none. Thread-safe. */
    public HashBudget.@Nullable Account account() {
        return hashing != null ? hashing.account : plain;
    }

    /** Makes the replay hash the index of an earlier hash. Called before the first entry. */
    public void checkReplay(StateHash earlier) {
        replayIndex = earlier.index();
        if (hashing != null) {
            hashing.follow(earlier);
        }
    }

    /** Cancels that, if the index has not been submitted yet. Thread-safe. */
    public void skipReplay() {
        replayIndex = NEVER;
    }

    /** Returns whether the replay is checked at or before an index. Thread-safe. */
    public boolean checksReplayBy(long index) {
        return index >= replayIndex;
    }

    /**
     * Returns whether the apply queue has paused before an entry, until its state may be copied.
     */
    boolean pausesBefore(long index) {
        return index == replayIndex && hashing != null && !hashing.takeReplayTurn();
    }

    /** Returns whether {@link #applied} has work at an entry. */
    boolean isDueAt(Entry entry) {
        return entry.kind() == EntryKind.COMPARE_STATE || entry.index() >= replayIndex;
    }

    /**
     * Hashes the state after an entry.
     *
     * @param hasState false if a durable state is already past the entry
     */
    void applied(Entry entry, boolean hasState) {
        boolean isReplay = hasState && entry.index() == replayIndex;
        if (entry.index() >= replayIndex) {
            replayIndex = NEVER;
            if (!isReplay) {
                applier.listener.replaySkipped();
            }
        }
        if (!isReplay && (!hasState || entry.kind() != EntryKind.COMPARE_STATE)) {
            return;
        }
        applier.longStepStarted();
        ComparisonKind kind = ComparisonKind.of(entry.payload());
        if (isReplay && hashing != null) {
            hashing.hashReplay();
        } else if (isReplay) {
            report(tryPlainHash());
        } else if (kind == ComparisonKind.BY_INDEX) {
            // An exception halts only here. The other comparisons depend on the time and the hosts.
            report(plainHash());
        } else if (kind.isUrgent() || replayIndex == NEVER) {
            compare(kind);
        }
    }

    private void compare(ComparisonKind kind) {
        HashBudget.Account account = plain;
        if (hashing != null) {
            if (replayIndex == NEVER) { // or the replay's own hash would have to wait
                hashing.request(kind);
            }
        } else if (!comparesOnOpen) {
            report(OptionalLong.empty());
        } else if (kind.isUrgent()
                || account == null
                || account.delayNanos(applier.clock.nanoTime()) == 0) {
            report(tryPlainHash());
        }
    }

    private void report(OptionalLong state) {
        StateHash hash = withState(state);
        applier.listener.hashed(hash);
        applier.listener.mayRecord(hash);
    }

    private StateHash withState(OptionalLong state) {
        StateHash library = applier.state().hash(OptionalLong.empty());
        return state.isEmpty()
                ? library
                : StateHashing.withMachine(library, 0, version(), state.getAsLong());
    }

    /** Returns the state machine's hash version. */
    long version() {
        return applier.machine.stateHashVersion().orElse(0);
    }

    /**
     * Records the hash of a replica that closes, if it has applied a command after an index and the
     * hash can end by a deadline. Then it runs an action, on any thread.
     */
    public void hashLast(long coveredIndex, long deadlineNanos, Runnable then) {
        HashBudget.Account account = account();
        if (!applier.isRunning()
                || applier.changedIndex() <= coveredIndex
                || (account != null && !account.endsBy(deadlineNanos, applier.clock.nanoTime()))) {
            then.run();
        } else if (hashing != null) {
            hashing.hashLast(deadlineNanos, then);
        } else {
            applier.listener.mayRecord(withState(tryPlainHash()));
            then.run();
        }
    }

    /** Tells {@code then} about the hash, unless the applier has stopped. Thread-safe. */
    public void offer(Consumer<Offer> then) {
        applier.afterAll(
                () -> {
                    if (applier.isRunning()) {
                        then.accept(hashing != null ? Offer.OFFERED : plainOffer());
                    }
                });
    }

    private Offer plainOffer() {
        applier.longStepStarted();
        OptionalLong hash = tryPlainHash();
        applier.longStepEnded();
        return hasThrown ? Offer.THROWS : hash.isPresent() ? Offer.OFFERED : Offer.NONE;
    }

    private OptionalLong plainHash() {
        long startNanos = applier.clock.nanoTime();
        OptionalLong hash =
                Objects.requireNonNull(applier.machine.stateHash(), "stateHash returned null");
        if (hash.isPresent() && hashing == null && comparesOnOpen) {
            HashBudget.Account account =
                    Objects.requireNonNullElseGet(plain, hostBudget::ofPlainHash);
            long nowNanos = applier.clock.nanoTime();
            account.hashed(nowNanos, nowNanos - startNanos);
            plain = account;
        }
        return hash;
    }

    /** Returns no hash if it throws. As with a query, no state has changed. */
    private OptionalLong tryPlainHash() {
        try {
            OptionalLong hash = plainHash();
            hasThrown = false;
            return hash;
        } catch (Throwable e) {
            JvmErrors.rethrowOutOfMemory(e);
            if (!hasThrown) {
                hasThrown = true;
                applier.warn(
                        "{}: stateHash threw, so this replica's state is not compared. Correct it soon:"
                                + " the same exception at a multiple of compare-state-every halts the replica",
                        e);
            }
            return OptionalLong.empty();
        }
    }
}
