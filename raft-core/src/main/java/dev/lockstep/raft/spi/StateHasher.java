package dev.lockstep.raft.spi;

import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Hashes a state machine's whole state away from the apply thread, so that replicas can compare
 * their states. Lockstep compares soon after the state has changed, and less often the longer that
 * takes. A replica that differs is treated as with {@link StateMachine#stateHash}.
 */
public interface StateHasher {
    /**
     * Identifies the state's types and the way in which they are hashed. Replicas with different
     * schemes are compared only {@linkplain InParts in parts}, so a release can change either. It
     * must be constant. The scheme 0 means that the hash equals {@link StateMachine#stateHash}, and
     * is compared with that too.
     */
    long scheme();

    /**
     * Captures the state, as {@link StateMachine#snapshot} does. Called on the apply thread.
     *
     * @return computes the hash of the captured state, on another thread while commands are
     *     applied. The rules of {@link StateMachine#stateHash} apply to it. An exception from
     *     either step skips this comparison. If it still runs an election timeout after the replica
     *     has closed, its thread is interrupted and its result is ignored
     */
    LongSupplier capture();

    /**
     * Returns whether a capture can have {@link InParts#splitParts}. The replica then takes no
     * routine snapshot while its opening comparison is pending or has failed, because a rollback
     * could not restore it. It must be constant.
     *
     * @since 0.10
     */
    default boolean findsSplitParts() {
        return false;
    }

    /**
     * A captured state that can also be hashed in parts, so that replicas with different schemes
     * can be compared in the parts that both have. {@link #capture} may return one.
     *
     * @since 0.6
     */
    interface InParts extends LongSupplier {
        /** The most parts that a state may have. */
        int MAX_PARTS = 1024;

        /**
         * Computes the hash of each part, by a key that identifies the part in every release. Two
         * releases that have applied the same commands correctly must agree on each key that both
         * return. It is called after {@link #getAsLong}, under the same rules, but only when a
         * replica opens or the replicas' schemes differ.
         */
        Map<Long, Long> parts();

        /**
         * Identifies the contents of the snapshot that the state machine has last written or
         * restored, or that there is none. The default, 0, means unknown.
         *
         * @since 0.10
         */
        default long snapshotId() {
            return 0;
        }

        /**
         * Returns the parts that the restored snapshot lacked, and that later commands have filled
         * only in the values that they have added. A voter that opens with such a part counts as
         * differing while another voter lacks the part and has another {@link #snapshotId}. It is
         * called after {@link #parts}.
         *
         * @since 0.10
         */
        default List<SplitPart> splitParts() {
            return List.of();
        }
    }

    /**
     * A part whose values depend on the snapshot from which a replica has started.
     *
     * @param name the name that operators see
     * @param key its key in {@link InParts#parts}
     * @param parentKey the key of the part that encloses it
     * @since 0.10
     */
    record SplitPart(String name, long key, long parentKey) {}
}
