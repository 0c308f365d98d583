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
 * @param setter null if the option cannot change at run time, because peers, buffers or replicated
 *     state depend on it
 */
public record GroupKey(
        String name,
        Function<RaftOptions, String> getter,
        @Nullable BiConsumer<RaftOptions.Builder, String> setter) {
    /**
     * Applied in order, because the election timeout's setter overwrites the heartbeat interval.
     */
    public static final List<GroupKey> ALL =
            List.of(
                    new GroupKey(
                            "election-timeout",
                            o -> ofDuration(o.electionTimeout()),
                            (b, v) -> b.electionTimeout(duration(v))),
                    new GroupKey(
                            "heartbeat-interval",
                            o -> ofDuration(o.heartbeatInterval()),
                            (b, v) -> b.heartbeatInterval(duration(v))),
                    new GroupKey(
                            "election-priority",
                            o -> String.valueOf(o.electionPriority()),
                            (b, v) -> b.electionPriority(integer(v))),
                    new GroupKey(
                            "proposal-timeout",
                            o -> ofDuration(o.proposalTimeout()),
                            (b, v) -> b.proposalTimeout(duration(v))),
                    new GroupKey("max-payload-bytes", o -> ofBytes(o.maxPayloadBytes()), null),
                    new GroupKey("max-append-bytes", o -> ofBytes(o.maxAppendBytes()), null),
                    new GroupKey(
                            "max-inflight-messages",
                            o -> String.valueOf(o.maxInflightMessages()),
                            null),
                    new GroupKey(
                            "max-inflight-bytes",
                            o -> ofBytes(o.maxInflightBytes()),
                            (b, v) -> b.maxInflightBytes(intBytes(v))),
                    new GroupKey(
                            "max-uncommitted-bytes",
                            o -> ofBytes(o.maxUncommittedBytes()),
                            (b, v) -> b.maxUncommittedBytes(intBytes(v))),
                    new GroupKey(
                            "max-unapplied-bytes",
                            o -> ofBytes(o.maxUnappliedBytes()),
                            (b, v) -> b.maxUnappliedBytes(intBytes(v))),
                    new GroupKey("max-applying-bytes", o -> ofBytes(o.maxApplyingBytes()), null),
                    new GroupKey(
                            "max-pending-bytes",
                            o -> ofBytes(o.maxPendingBytes()),
                            (b, v) -> b.maxPendingBytes(intBytes(v))),
                    new GroupKey(
                            "cache-bytes",
                            o -> ofBytes(o.cacheBytes()),
                            (b, v) -> b.cacheBytes(intBytes(v))),
                    new GroupKey("host-cache-bytes", o -> ofBytes(o.hostCacheBytes()), null),
                    new GroupKey("host-pending-bytes", o -> ofBytes(o.hostPendingBytes()), null),
                    new GroupKey(
                            "snapshot-bytes",
                            o -> ofSnapshotBytes(o.snapshotBytes()),
                            (b, v) -> b.snapshotBytes(snapshotBytes(v))),
                    new GroupKey(
                            "snapshot-entries",
                            o -> String.valueOf(o.snapshotEntries()),
                            (b, v) -> b.snapshotEntries(integer(v))),
                    new GroupKey("kept-log-bytes", o -> ofBytes(o.keptLogBytes()), null),
                    new GroupKey(
                            "snapshot-chunk-bytes", o -> ofBytes(o.snapshotChunkBytes()), null),
                    new GroupKey(
                            "snapshots-from-followers",
                            o -> String.valueOf(o.snapshotsFromFollowers()),
                            null),
                    new GroupKey(
                            "snapshot-compression",
                            o -> String.valueOf(o.snapshotCompression()),
                            (b, v) -> b.snapshotCompression(bool(v))),
                    new GroupKey("session-timeout", o -> ofDuration(o.sessionTimeout()), null),
                    new GroupKey("max-sessions", o -> String.valueOf(o.maxSessions()), null),
                    new GroupKey(
                            "max-session-answers",
                            o -> String.valueOf(o.maxSessionAnswers()),
                            null),
                    new GroupKey(
                            "compare-state-every",
                            o -> String.valueOf(o.compareStateEvery()),
                            null),
                    new GroupKey(
                            "lease-reads",
                            o -> String.valueOf(o.leaseReads()),
                            (b, v) -> b.leaseReads(bool(v))),
                    new GroupKey(
                            "clock-drift-ppm",
                            o -> String.valueOf(o.clockDriftPpm()),
                            (b, v) -> b.clockDriftPpm(integer(v))),
                    new GroupKey(
                            "sleep-after",
                            o -> ofDuration(o.sleepAfter()),
                            (b, v) -> b.sleepAfter(duration(v))));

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

    private static int snapshotBytes(String text) {
        return isAuto(text) ? RaftOptions.AUTO_SNAPSHOT_BYTES : intBytes(text);
    }
}
