package dev.lockstep.raft.runtime.monitor;

import dev.lockstep.raft.message.Standing;
import org.jspecify.annotations.Nullable;

/**
 * The result so far of a replica's opening comparison.
 *
 * @param cause why the state has not been compared, or what may explain its difference; otherwise
 *     null
 * @param scheme that of the hash which has differed, if one has
 */
public record ComparisonStatus(ComparisonPhase phase, @Nullable String cause, long scheme) {
    public static final ComparisonStatus CLEARED = of(ComparisonPhase.CLEARED);

    /** Has a reserved scheme, so that the record on disk tells it from other differences. */
    public static final ComparisonStatus REPLAY_DIFFERS = differs(0x7265_706c_6179L);

    public static ComparisonStatus of(ComparisonPhase phase) {
        return new ComparisonStatus(phase, null, 0);
    }

    public Standing standing() {
        return phase.standing();
    }

    public boolean isOfReplay() {
        return phase == ComparisonPhase.DIFFERS && scheme == REPLAY_DIFFERS.scheme;
    }

    public ComparisonStatus because(String explanation) {
        return new ComparisonStatus(phase, explanation, scheme);
    }

    public static ComparisonStatus differs(long scheme) {
        return new ComparisonStatus(ComparisonPhase.DIFFERS, null, scheme);
    }

    /** Returns the status of a replica that will be compared once that is possible. */
    public static ComparisonStatus uncompared(String cause) {
        return new ComparisonStatus(ComparisonPhase.UNCOMPARED, cause, 0);
    }

    /** Returns the status of a replica whose application wants no comparison. */
    public static ComparisonStatus skipped(String cause) {
        return new ComparisonStatus(ComparisonPhase.CLEARED, cause, 0);
    }

    /** Returns why the replica is not ready although it has caught up, or null. */
    public @Nullable String notReady() {
        return switch (phase) {
            case CHECKING, COMPARING, LEADING ->
                    "waits for its state to be compared with the other replicas'";
            case DIFFERS ->
                    "has a state that differs from "
                            + (isOfReplay()
                                    ? "the one that it had at the same index before its restart"
                                    : "the other replicas'")
                            + (cause == null ? "" : " (" + cause + ")")
                            + ", so it votes but serves no read or event, and no write unless"
                            + " another replica leads. If this"
                            + " host runs a new release, roll it back. If this state is right or"
                            + " the other host is lost, restart the host once with"
                            + " compare-state-on-open=false; a release that only computes"
                            + " stateHash differently must also raise stateHashVersion. To change"
                            + " what a command does or stores, follow 'Changing an effect or an"
                            + " encoding' in docs/operations/upgrading.md instead";
            case OPENED, REPLAYING, UNCOMPARED, CLEARED -> null;
        };
    }
}
