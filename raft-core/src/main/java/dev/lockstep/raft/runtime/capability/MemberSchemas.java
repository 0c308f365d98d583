package dev.lockstep.raft.runtime.capability;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.quorum.Quorum;
import dev.lockstep.raft.runtime.proposal.HoldBack;
import dev.lockstep.raft.spi.CommandSchema.Check;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Checks a group's commands against the schemas of its members that differ from the local one.
 * While there are none, a command costs two comparisons.
 */
public final class MemberSchemas implements HoldBack {
    private final long group;
    private final LocalSchema local;
    private final OwnSchemas own;
    private final CapabilityTable table;
    private volatile Supplier<@Nullable Configuration> members = () -> null;
    private volatile Differences differences =
            new Differences(null, -1, Map.of(), List.of(), List.of());

    /**
     * What follows from one configuration and one version of the table.
     *
     * @param differing the members by their checks, of which a command must pass one
     * @param alike the other members that advertise the local description
     * @param releases see {@link #otherReleases}
     */
    private record Differences(
            @Nullable Configuration configuration,
            long version,
            Map<List<Check>, List<NodeId>> differing,
            List<NodeId> alike,
            List<Release> releases) {}

    MemberSchemas(long group, LocalSchema local, OwnSchemas own, CapabilityTable table) {
        this.own = own;
        this.group = group;
        this.local = local;
        this.table = table;
    }

    /** Sets the source of the group's configuration, which is null until it is known. */
    public void follow(Supplier<@Nullable Configuration> configuration) {
        members = configuration;
    }

    @Override
    public NodeId self() {
        return table.self();
    }

    @Override
    public boolean checks(NodeId proposer) {
        Differences current = current();
        return !current.differing().isEmpty() || mayBeNewer(proposer, current);
    }

    @Override
    public List<Release> otherReleases() {
        return current().releases();
    }

    @Override
    public boolean hasQuorumWithout(List<ReplicaId> absent) {
        Configuration configuration = members.get();
        return configuration != null
                && Quorum.reached(
                                configuration.membership(), voter -> absent.contains(voter) ? 0 : 1)
                        == 1;
    }

    @Override
    public void decode(Payload command) {
        if (!own.replacesSchema(group)) { // this release may be the faulty one
            local.decode(command);
        }
    }

    /** Returns whether a host may have accepted a command that this one cannot decode. */
    private boolean mayBeNewer(NodeId proposer, Differences current) {
        return !proposer.equals(self()) && !current.alike().contains(proposer);
    }

    @Override
    public @Nullable NotDone refusal(NodeId proposer, Payload command) {
        Differences current = current();
        return refusal(command, current, mayBeNewer(proposer, current));
    }

    @Override
    public @Nullable NotDone refusalOfUndecodable(Payload command) {
        Differences current = current();
        boolean isOfAnotherRelease =
                current.differing().keySet().stream().anyMatch(checks -> passesOne(command, checks))
                        && !passesOne(command, local.checksFor(List.of(local.id())));
        return isOfAnotherRelease ? refusal(command, current, true) : null;
    }

    private static boolean passesOne(Payload command, List<Check> checks) {
        return checks.stream().anyMatch(check -> check.unsupportedPart(command) == null);
    }

    private @Nullable NotDone refusal(Payload command, Differences current, boolean checksSelf) {
        List<String> problems = new ArrayList<>();
        current.differing().forEach((checks, nodes) -> check(command, checks, nodes, problems));
        if (checksSelf) {
            List<NodeId> nodes = new ArrayList<>(current.alike());
            nodes.add(self());
            check(command, local.checksFor(List.of(local.id())), nodes, problems);
        }
        if (problems.isEmpty()) {
            return null;
        }
        return HoldBack.because(String.join(", and ", problems));
    }

    private static void check(
            Payload command, List<Check> checks, List<NodeId> nodes, List<String> problems) {
        String part = null;
        for (Check check : checks) {
            part = check.unsupportedPart(command);
            if (part == null) {
                return;
            }
        }
        if (part != null) {
            String names =
                    nodes.stream().map(NodeId::value).sorted().collect(Collectors.joining(", "));
            problems.add(names + " cannot decode " + part);
        }
    }

    @SuppressWarnings("ReferenceEquality") // a new object at worst repeats the comparison
    private Differences current() {
        Configuration configuration = members.get();
        long version = table.version();
        Differences known = differences;
        if (known.configuration() != configuration || known.version() != version) {
            known = compare(configuration, version);
            differences = known;
        }
        return known;
    }

    private Differences compare(@Nullable Configuration configuration, long version) {
        if (configuration == null) {
            return new Differences(null, version, Map.of(), List.of(), List.of());
        }
        Map<List<Check>, List<NodeId>> differing = new LinkedHashMap<>();
        List<NodeId> alike = new ArrayList<>();
        Map<List<String>, List<ReplicaId>> releases = new LinkedHashMap<>();
        String description = SchemaId.description(local.id());
        for (ReplicaId member : configuration.membership().replicas()) {
            NodeId node = member.node();
            if (member.isWitness()
                    || node.equals(self())
                    || (table.schemasOf(node).isNew(group)
                            && !configuration.membership().isVoter(member))) {
                continue;
            }
            List<String> theirs = table.schemasOf(node).candidates(group, local::isRelated);
            if (!theirs.contains(local.id()) && theirs.stream().anyMatch(SchemaId::hasCodeHash)) {
                releases.computeIfAbsent(theirs, unused -> new ArrayList<>()).add(member);
            }
            List<String> descriptions =
                    theirs.stream().map(SchemaId::description).distinct().toList();
            if (descriptions.equals(List.of(description))) {
                alike.add(node);
            } else if (!descriptions.contains(description)) {
                List<Check> checks = local.checksFor(theirs);
                if (!checks.isEmpty()) {
                    differing.computeIfAbsent(checks, unused -> new ArrayList<>()).add(node);
                }
            }
        }
        return new Differences(
                configuration,
                version,
                differing.isEmpty() ? Map.of() : differing,
                List.copyOf(alike),
                releases.isEmpty()
                        ? List.of()
                        : releases.entrySet().stream()
                                .map(each -> new Release(each.getKey(), each.getValue()))
                                .toList());
    }
}
