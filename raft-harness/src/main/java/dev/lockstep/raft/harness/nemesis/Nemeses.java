package dev.lockstep.raft.harness.nemesis;

import dev.lockstep.raft.harness.cluster.Capability;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The built-in nemeses. They keep no state, so runs can share them. */
public final class Nemeses {
    private static final List<SingleFault> FAULTS =
            List.of(
                    SingleFault.of("kill-one", Layer.PROCESSES, NodeFaults::killOne),
                    SingleFault.of("kill-majority", Layer.PROCESSES, NodeFaults::killMajority),
                    SingleFault.of("kill-all", Layer.PROCESSES, NodeFaults::killAll),
                    SingleFault.of("stale-candidate", Layer.PROCESSES, StaleCandidate::inject),
                    SingleFault.of("pause", Layer.PROCESSES, NodeFaults::pause)
                            .needing(Capability.PAUSE),
                    SingleFault.of("partition-halves", Layer.LINKS, LinkFaults::halves),
                    SingleFault.of("partition-leader", Layer.LINKS, LinkFaults::isolateLeader),
                    SingleFault.of("partition-one-way", Layer.LINKS, LinkFaults::oneWay),
                    SingleFault.of("partition-bridge", Layer.LINKS, LinkFaults::bridge),
                    SingleFault.of("partition-ring", Layer.LINKS, LinkFaults::ring),
                    SingleFault.of("flapping-links", Layer.LINKS, LinkFaults::flap),
                    SingleFault.of("slow-links", Layer.LINKS, LinkFaults::slow)
                            .needing(Capability.SLOW_LINK),
                    SingleFault.of("half-open-links", Layer.LINKS, LinkFaults::halfOpen)
                            .needing(Capability.HALF_OPEN_LINK),
                    SingleFault.of("clock-jump", Layer.CLOCKS, NodeFaults::jumpClocks)
                            .needing(Capability.CLOCK),
                    SingleFault.of("full-disk", Layer.PROCESSES, NodeFaults::fillDisks)
                            .needing(Capability.FULL_DISK),
                    SingleFault.of("failed-fsync", Layer.PROCESSES, NodeFaults::failFsync)
                            .needing(Capability.FAILED_FSYNC),
                    SingleFault.of(
                                    "wipe",
                                    Layer.REPLICAS,
                                    episode -> new AdminFaults(episode).wipe())
                            .needingAdmin(),
                    SingleFault.of(
                                    "membership",
                                    Layer.REPLICAS,
                                    episode -> new AdminFaults(episode).changeMembers())
                            .needingAdmin(),
                    SingleFault.of(
                                    "transfer",
                                    Layer.LEADERSHIP,
                                    episode -> new AdminFaults(episode).transfer())
                            .needingAdmin(),
                    SingleFault.of(
                                    "snapshot",
                                    Layer.SNAPSHOTS,
                                    episode -> new AdminFaults(episode).snapshot())
                            .needingAdmin(),
                    SingleFault.of("upgrade", Layer.REPLICAS, RollingUpgrade::inject)
                            .needing(Capability.PREVIOUS_VERSION));

    private static final Nemesis COMBINED = new RandomCombination(FAULTS);

    private Nemeses() {}

    /** Returns every single fault, and {@code combined}, which picks several at random. */
    public static List<Nemesis> all() {
        return Stream.concat(FAULTS.stream(), Stream.of(COMBINED)).toList();
    }

    /** Returns the names of {@link #all}. */
    public static List<String> names() {
        return all().stream().map(Nemesis::name).toList();
    }

    /**
     * Parses a selection such as {@code kill-one,partition-leader+pause}. Commas separate nemeses
     * that take turns, and a plus joins faults that are active together. The words {@code all},
     * {@code kill} and {@code partition} stand for several nemeses, and {@code none} for none.
     *
     * @throws IllegalArgumentException if a name is unknown, or faults cannot be combined
     */
    public static List<Nemesis> parse(String selection) {
        return split(selection, ",").flatMap(Nemeses::expand).toList();
    }

    private static Stream<Nemesis> expand(String item) {
        return switch (item) {
            case "all" -> all().stream();
            case "none" -> Stream.empty();
            case "combined" -> Stream.of(COMBINED);
            case "kill", "partition" -> all().stream().filter(each -> each.name().startsWith(item));
            default ->
                    Stream.of(
                            item.contains("+")
                                    ? new Combination(
                                            split(item, "\\+").map(Nemeses::fault).toList())
                                    : fault(item));
        };
    }

    private static Stream<String> split(String text, String separator) {
        return Arrays.stream(text.split(separator, -1)).map(String::strip);
    }

    private static SingleFault fault(String name) {
        for (SingleFault fault : FAULTS) {
            if (fault.name().equals(name)) {
                return fault;
            }
        }
        throw new IllegalArgumentException(
                "unknown nemesis '"
                        + name
                        + "'; choose from "
                        + FAULTS.stream().map(Nemesis::name).collect(Collectors.joining(", "))
                        + ", which + can join, or from all, none, kill, partition, combined");
    }
}
