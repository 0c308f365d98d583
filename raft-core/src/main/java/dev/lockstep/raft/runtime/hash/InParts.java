package dev.lockstep.raft.runtime.hash;

import dev.lockstep.raft.spi.StateHasher;
import java.util.List;
import java.util.Map;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;

/**
 * A captured state that can also be hashed in parts, so that replicas with different schemes can be
 * compared in the parts that both have. {@link StateHasher#capture} may return one.
 */
public interface InParts extends LongSupplier {
    /** The most parts that a state may have. */
    int MAX_PARTS = 1024;

    /**
     * Computes the hash of each part, by a key that identifies the part in every release. Two
     * releases that have applied the same commands correctly must agree on each key that both
     * return. It is called before {@link #getAsLong}, which may reuse its work, under the same
     * rules, but not for every comparison.
     */
    Map<Long, Long> parts();

    /**
     * Returns the parts that were empty in the restored snapshot, and that commands have filled. A
     * replica that opens with such a part counts as differing while a voter lacks the part. It is
     * called after {@link #parts}, if the parts will be compared.
     *
     * @param earlier tells the keys that this host's previous release is known to have had
     */
    default Splits splits(LongPredicate earlier) {
        return new Splits(Map.of(), List.of());
    }
}
