package dev.lockstep.raft.spi;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Finds the safety guarantees that a {@link LogStore} lacks because it inherits default methods. A
 * host reports them when it starts, and in its findings.
 *
 * <p>The defaults that read a record return a marker for one probe group, so that they are also
 * found behind wrappers and proxies. No method that writes is called.
 */
@SuppressWarnings({"ReferenceEquality", "OptionalEquality"}) // the markers are unique objects
public final class StoreGuarantees {
    private static final GroupId PROBE = GroupId.of("lockstep.probe");
    private static final Fault FAULT_MARKER = new Fault(Fault.Code.BUG, "a marker, not a fault");
    private static final OptionalLong DIFFERENCE_MARKER = OptionalLong.of(0);

    private StoreGuarantees() {}

    /**
     * Returns one sentence for each missing guarantee, which names the methods that provide it.
     * Call it on the log thread.
     */
    public static List<String> missingFrom(LogStore store) {
        List<String> missing = new ArrayList<>();
        if (isTrue(() -> store.peerBoots() == PeerBoots.NONE)) {
            missing.add(
                    "Without LogStore.peerBoots, a restarted host accepts a peer that runs on an old"
                            + " copy of its data, which can lose acknowledged writes.");
        }
        if (inherits(store, "recordFault", Fault.class)
                || isTrue(() -> store.recordedFault(PROBE) == FAULT_MARKER)) {
            missing.add(
                    "Without LogStore.recordFault and recordedFault, a replica that was halted for"
                            + " reverted or diverged data votes again after a restart.");
        }
        if (inherits(store, "recordDifference", OptionalLong.class)
                || isTrue(() -> store.recordedDifference(PROBE) == DIFFERENCE_MARKER)) {
            missing.add(
                    "Without LogStore.recordDifference and recordedDifference, a replica whose state"
                            + " failed a comparison can answer reads again after a restart.");
        }
        return List.copyOf(missing);
    }

    static @Nullable Fault defaultFault(GroupId group) {
        return group == PROBE ? FAULT_MARKER : null;
    }

    static OptionalLong defaultDifference(GroupId group) {
        return group == PROBE ? DIFFERENCE_MARKER : OptionalLong.empty();
    }

    private static boolean inherits(LogStore store, String method, Class<?> record) {
        try {
            return store.getClass().getMethod(method, GroupId.class, record).getDeclaringClass()
                    == LogStore.class;
        } catch (NoSuchMethodException | LinkageError e) {
            // A native image lacks reflection, or another method names an absent optional class.
            return false;
        }
    }

    private static boolean isTrue(BooleanSupplier reachesDefault) {
        try {
            return reachesDefault.getAsBoolean();
        } catch (Exception | AssertionError e) {
            return false; // no default throws
        }
    }
}
