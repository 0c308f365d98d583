package dev.lockstep.raft.shards;

import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What a host tells the others about its part in a set, as a host attribute.
 *
 * @param disk the incarnation of the host's data directory
 * @param hasData whether the host knows that the set has been created
 * @param directory the incarnation of its replica of the directory, or null if none runs
 * @param shard the shard that it offers to receive, or -1
 * @param replica the incarnation of its replica of that shard, or null
 * @param failing some of the shards whose replicas it cannot open, run or write
 * @param votes whether it started with a replica that votes, which a wiped host does not
 * @param full those of the failing shards whose copies do not fit on its disk
 * @param copiedBytes the bytes that it has stored of the offered shard's snapshot
 * @param totalBytes the size of that snapshot, or 0 if none is arriving
 * @param lost some of the shards that count on its vote, but whose replicas are halted or empty
 */
record Advertisement(
        int count,
        int replicas,
        UUID disk,
        boolean hasData,
        @Nullable UUID directory,
        int shard,
        @Nullable UUID replica,
        List<Integer> failing,
        boolean votes,
        List<Integer> full,
        long copiedBytes,
        long totalBytes,
        List<Integer> lost) {
    /** All of a host's attributes share 2,048 bytes. */
    static final int MAX_FAILING = 8;

    private static final String NONE = "-";

    String encode() {
        String text = encodeRequired() + (votes ? " 1" : " 0");
        return full.isEmpty() && totalBytes == 0 && lost.isEmpty()
                ? text
                : text + " " + text(full) + " " + copiedBytes + " " + totalBytes + " " + text(lost);
    }

    /** Returns the fields that moves depend on. The others only explain the status. */
    String encodeRequired() {
        return String.join(
                " ",
                Integer.toString(count),
                Integer.toString(replicas),
                disk.toString(),
                hasData ? "1" : "0",
                Objects.toString(directory, NONE),
                Integer.toString(shard),
                Objects.toString(replica, NONE),
                text(failing));
    }

    private static String text(List<Integer> shards) {
        return shards.isEmpty()
                ? NONE
                : shards.stream().map(String::valueOf).collect(Collectors.joining(","));
    }

    private static List<Integer> shards(String field) {
        return field.equals(NONE)
                ? List.of()
                : Stream.of(field.split(",")).map(Integer::valueOf).toList();
    }

    /** Returns null for a missing or malformed attribute. Further fields are ignored. */
    static @Nullable Advertisement decode(@Nullable String text) {
        String[] fields = text == null ? new String[0] : text.split(" ", -1);
        boolean copies = fields.length >= 12;
        try {
            return fields.length < 8
                    ? null
                    : new Advertisement(
                            Integer.parseInt(fields[0]),
                            Integer.parseInt(fields[1]),
                            UUID.fromString(fields[2]),
                            fields[3].equals("1"),
                            optional(fields[4]),
                            Integer.parseInt(fields[5]),
                            optional(fields[6]),
                            shards(fields[7]),
                            fields.length > 8 && fields[8].equals("1"),
                            copies ? shards(fields[9]) : List.of(),
                            copies ? Long.parseLong(fields[10]) : 0,
                            copies ? Long.parseLong(fields[11]) : 0,
                            fields.length > 12 ? shards(fields[12]) : List.of());
        } catch (IllegalArgumentException e) {
            return null;
        }
    }

    private static @Nullable UUID optional(String field) {
        return field.equals(NONE) ? null : UUID.fromString(field);
    }

    boolean isDownloading(int number) {
        return number == shard && totalBytes > 0;
    }

    /** Returns the replica that this host has ready for a shard, or for the directory as -1. */
    @Nullable UUID offerFor(int number) {
        return number < 0 ? directory : number == shard ? replica : null;
    }
}
