package dev.lockstep.raft.runtime.options;

import static dev.lockstep.raft.runtime.options.OptionText.bool;
import static dev.lockstep.raft.runtime.options.OptionText.duration;
import static dev.lockstep.raft.runtime.options.OptionText.intBytes;
import static dev.lockstep.raft.runtime.options.OptionText.integer;
import static dev.lockstep.raft.runtime.options.OptionText.isAuto;
import static dev.lockstep.raft.runtime.options.OptionText.ofBytes;
import static dev.lockstep.raft.runtime.options.OptionText.ofDuration;

import dev.lockstep.raft.model.RaftOptions;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The configuration key of one of the {@link RaftOptions}.
 *
 * @param isChangeable false if the option cannot change at run time, because peers, buffers or
 *     replicated state depend on it
 */
public record GroupKey(
        String name,
        Function<RaftOptions, String> getter,
        BiConsumer<RaftOptions.Builder, Object> setter,
        boolean isChangeable) {
    /**
     * Applied in order, because the election timeout's setter overwrites the heartbeat interval.
     */
    public static final List<GroupKey> ALL =
            List.of(
                    changeable(
                            "election-timeout",
                            o -> ofDuration(o.electionTimeout()),
                            (b, v) -> b.electionTimeout(duration(v))),
                    changeable(
                            "heartbeat-interval",
                            o -> ofDuration(o.heartbeatInterval()),
                            (b, v) -> b.heartbeatInterval(duration(v))),
                    changeable(
                            "election-priority",
                            o -> String.valueOf(o.electionPriority()),
                            (b, v) -> b.electionPriority(integer(v))),
                    changeable(
                            "proposal-timeout",
                            o -> ofDuration(o.proposalTimeout()),
                            (b, v) -> b.proposalTimeout(duration(v))),
                    fixed(
                            "max-payload-bytes",
                            o -> ofBytes(o.maxPayloadBytes()),
                            (b, v) -> b.maxPayloadBytes(intBytes(v))),
                    fixed(
                            "max-append-bytes",
                            o -> ofBytes(o.maxAppendBytes()),
                            (b, v) -> b.maxAppendBytes(intBytes(v))),
                    fixed(
                            "max-inflight-messages",
                            o -> String.valueOf(o.maxInflightMessages()),
                            (b, v) -> b.maxInflightMessages(integer(v))),
                    changeable(
                            "max-inflight-bytes",
                            o -> ofBytes(o.maxInflightBytes()),
                            (b, v) -> b.maxInflightBytes(intBytes(v))),
                    changeable(
                            "max-uncommitted-bytes",
                            o -> ofBytes(o.maxUncommittedBytes()),
                            (b, v) -> b.maxUncommittedBytes(intBytes(v))),
                    changeable(
                            "max-unapplied-bytes",
                            o -> ofBytes(o.maxUnappliedBytes()),
                            (b, v) -> b.maxUnappliedBytes(intBytes(v))),
                    fixed(
                            "max-applying-bytes",
                            o -> ofBytes(o.maxApplyingBytes()),
                            (b, v) -> b.maxApplyingBytes(intBytes(v))),
                    changeable(
                            "max-pending-bytes",
                            o -> ofBytes(o.maxPendingBytes()),
                            (b, v) -> b.maxPendingBytes(intBytes(v))),
                    changeable(
                            "cache-bytes",
                            o -> ofBytes(o.cacheBytes()),
                            (b, v) -> b.cacheBytes(intBytes(v))),
                    fixed(
                            "host-cache-bytes",
                            o -> ofBytes(o.hostCacheBytes()),
                            (b, v) -> b.hostCacheBytes(intBytes(v))),
                    fixed(
                            "host-pending-bytes",
                            o -> ofBytes(o.hostPendingBytes()),
                            (b, v) -> b.hostPendingBytes(intBytes(v))),
                    changeable(
                            "snapshot-bytes",
                            o -> ofSnapshotBytes(o.snapshotBytes()),
                            (b, v) -> b.snapshotBytes(snapshotBytes(v))),
                    changeable(
                            "snapshot-entries",
                            o -> String.valueOf(o.snapshotEntries()),
                            (b, v) -> b.snapshotEntries(integer(v))),
                    fixed(
                            "kept-log-bytes",
                            o -> ofBytes(o.keptLogBytes()),
                            (b, v) -> b.keptLogBytes(intBytes(v))),
                    fixed(
                            "snapshot-chunk-bytes",
                            o -> ofBytes(o.snapshotChunkBytes()),
                            (b, v) -> b.snapshotChunkBytes(intBytes(v))),
                    fixed(
                            "snapshots-from-followers",
                            o -> String.valueOf(o.snapshotsFromFollowers()),
                            (b, v) -> b.snapshotsFromFollowers(bool(v))),
                    changeable(
                            "snapshot-compression",
                            o -> String.valueOf(o.snapshotCompression()),
                            (b, v) -> b.snapshotCompression(bool(v))),
                    fixed(
                            "session-timeout",
                            o -> ofDuration(o.sessionTimeout()),
                            (b, v) -> b.sessionTimeout(duration(v))),
                    fixed(
                            "max-sessions",
                            o -> String.valueOf(o.maxSessions()),
                            (b, v) -> b.maxSessions(integer(v))),
                    fixed(
                            "max-session-answers",
                            o -> String.valueOf(o.maxSessionAnswers()),
                            (b, v) -> b.maxSessionAnswers(integer(v))),
                    fixed(
                            "compare-state-every",
                            o -> String.valueOf(o.compareStateEvery()),
                            (b, v) -> b.compareStateEvery(integer(v))),
                    fixed(
                            "compare-state-on-open",
                            o -> String.valueOf(o.compareStateOnOpen()),
                            (b, v) -> b.compareStateOnOpen(bool(v))),
                    changeable(
                            "lease-reads",
                            o -> String.valueOf(o.leaseReads()),
                            (b, v) -> b.leaseReads(bool(v))),
                    changeable(
                            "clock-drift-ppm",
                            o -> String.valueOf(o.clockDriftPpm()),
                            (b, v) -> b.clockDriftPpm(integer(v))),
                    changeable(
                            "sleep-after",
                            o -> ofDuration(o.sleepAfter()),
                            (b, v) -> b.sleepAfter(duration(v))));

    private static GroupKey changeable(
            String name,
            Function<RaftOptions, String> getter,
            BiConsumer<RaftOptions.Builder, Object> setter) {
        return new GroupKey(name, getter, setter, true);
    }

    private static GroupKey fixed(
            String name,
            Function<RaftOptions, String> getter,
            BiConsumer<RaftOptions.Builder, Object> setter) {
        return new GroupKey(name, getter, setter, false);
    }

    static @Nullable GroupKey named(String name) {
        return ALL.stream().filter(key -> key.name.equals(name)).findFirst().orElse(null);
    }

    /** Returns the value as text, which is equal for equal values. */
    public String in(RaftOptions options) {
        return getter.apply(options);
    }

    private static String ofSnapshotBytes(int bytes) {
        return bytes == RaftOptions.AUTO_SNAPSHOT_BYTES ? "auto" : ofBytes(bytes);
    }

    private static int snapshotBytes(Object text) {
        return isAuto(text) ? RaftOptions.AUTO_SNAPSHOT_BYTES : intBytes(text);
    }
}
