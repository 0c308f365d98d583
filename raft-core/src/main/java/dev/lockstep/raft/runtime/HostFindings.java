package dev.lockstep.raft.runtime;

import dev.lockstep.raft.concurrent.PlatformThread;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.model.HostFinding.Severity;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.QuotaUse;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.runtime.capability.CapabilityTable;
import dev.lockstep.raft.runtime.group.GroupHandle;
import dev.lockstep.raft.runtime.health.AddressCheck;
import dev.lockstep.raft.runtime.health.CertificateCheck;
import dev.lockstep.raft.runtime.health.ComparisonCheck;
import dev.lockstep.raft.runtime.health.FaultCheck;
import dev.lockstep.raft.runtime.health.MemberChecks;
import dev.lockstep.raft.runtime.health.ReadinessCheck;
import dev.lockstep.raft.runtime.health.Refusals;
import dev.lockstep.raft.runtime.health.ResourceChecks;
import dev.lockstep.raft.runtime.health.ShardRemedies;
import dev.lockstep.raft.runtime.health.StoreCheck;
import dev.lockstep.raft.runtime.health.TimerCheck;
import dev.lockstep.raft.runtime.health.VolumeCheck;
import dev.lockstep.raft.runtime.health.ZoneCheck;
import dev.lockstep.raft.runtime.logging.Phrases;
import dev.lockstep.raft.runtime.monitor.GroupView;
import dev.lockstep.raft.runtime.monitor.Participation.OriginState;
import dev.lockstep.raft.runtime.opening.OptionChanger;
import dev.lockstep.raft.runtime.witness.WitnessCheck;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.FileDescriptors;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.PortCertificates;
import dev.lockstep.raft.spi.Transport;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Runs a host's checks and those that its services added, and lists the findings. Thread-safe. */
public final class HostFindings {
    /** The check under which a source's own failure is listed. */
    private static final String UNNAMED = "application";

    private final NodeId self;
    private final Transport transport;
    private final Clock clock;
    private final HostInspector inspector;
    private final OptionChanger options;
    private final Refusals refusals;
    private final CapabilityTable capabilities;
    private final WitnessCheck witnesses;
    private final Runnable lookUpAddresses;
    private final VolumeCheck volumes;
    private final StoreCheck stores;
    private final List<Supplier<List<HostFinding>>> sources = new CopyOnWriteArrayList<>();
    private final List<Supplier<PortCertificates>> ports = new CopyOnWriteArrayList<>();

    HostFindings(
            LogStore store,
            Transport transport,
            Clock clock,
            HostInspector inspector,
            OptionChanger options,
            Refusals refusals,
            CapabilityTable capabilities,
            WitnessCheck witnesses,
            Runnable lookUpAddresses) {
        this.self = store.identity().node();
        this.transport = transport;
        this.clock = clock;
        this.inspector = inspector;
        this.options = options;
        this.refusals = refusals;
        this.capabilities = capabilities;
        this.witnesses = witnesses;
        this.lookUpAddresses = lookUpAddresses;
        volumes = new VolumeCheck("lockstep-" + self + "-volumes", store::volumes);
        stores = new StoreCheck("lockstep-" + self + "-stores", this::views, store::volumes);
        ports.add(
                () ->
                        new PortCertificates(
                                "transport",
                                transport.certificateChain(),
                                transport.trustedAuthorities()));
    }

    /** Adds a source of findings, and returns the action that removes it. */
    public Runnable addSource(Supplier<List<HostFinding>> source) {
        sources.add(Objects.requireNonNull(source, "source"));
        return () -> sources.remove(source);
    }

    /** Adds a port whose certificates are checked, and returns the action that removes it. */
    public Runnable addPort(Supplier<PortCertificates> port) {
        ports.add(Objects.requireNonNull(port, "port"));
        return () -> ports.remove(port);
    }

    public List<PortCertificates> certificates() {
        return ports.stream()
                .map(Supplier::get)
                .filter(port -> !port.chain().isEmpty() || !port.trusted().isEmpty())
                .toList();
    }

    public List<LogStore.Volume> volumes() throws IOException {
        return volumes.volumes();
    }

    /** Returns the longest time for which a timer of a group that this host leads has been due. */
    public Duration timersOverdue() {
        long millis = 0;
        for (GroupHandle group : inspector.groups()) {
            long logMillis = group.view().logTimeMillis(clock);
            millis = Math.max(millis, group.view().timers().overdueMillis(logMillis));
        }
        return Duration.ofMillis(millis);
    }

    /** Returns the findings, the worst first: one or more per check, unless a source is omitted. */
    public List<HostFinding> collect(@Nullable Supplier<List<HostFinding>> omitted) {
        List<HostFinding> all = new ArrayList<>();
        List<String> expected = HostFinding.CHECKS;
        Fault failure = inspector.hostFailure();
        String unchecked = "this check needs the admin endpoint, which compares the hosts";
        if (failure != null) {
            all.add(FaultCheck.finding(failure, List.of()));
            unchecked = "this host has stopped";
        } else if (inspector.isClosed()) {
            unchecked = "this host is closed";
            all.add(
                    HostFinding.critical(
                            ReadinessCheck.NAME, unchecked, "Start it again, if it is needed."));
        } else if (inspector.isClosing()) { // a part of every rolling restart
            unchecked = "this host is closing";
            all.add(
                    HostFinding.warning(
                            ReadinessCheck.NAME, unchecked, "Start it again, if it is needed."));
        } else {
            // First, because it may be the cause of the groups' findings.
            run(MemberChecks.NODES, transport::findings, all);
            checkGroups(all);
            checkHost(all);
            sources.stream()
                    .filter(source -> !source.equals(omitted))
                    .forEach(source -> run(UNNAMED, source, all));
            expected = omitted == null ? HostFinding.CHECKS : List.of();
        }
        for (String check : expected) {
            if (all.stream().noneMatch(each -> each.check().equals(check))) {
                all.add(HostFinding.notChecked(check, unchecked));
            }
        }
        return all.stream()
                .filter(each -> each.severity() != Severity.OK || !isContradicted(each, all))
                .distinct()
                .sorted(Comparator.comparing(HostFinding::severity))
                .toList();
    }

    /** These checks pass only if no part of them raises an alarm. */
    private static boolean isContradicted(HostFinding passed, List<HostFinding> all) {
        if (passed.check().equals(WitnessCheck.NAME) || passed.check().equals(MemberChecks.NODES)) {
            return all.stream()
                    .anyMatch(each -> each.isAlarm() && each.check().equals(passed.check()));
        }
        boolean isFaults = passed.check().equals(FaultCheck.NAME);
        return (isFaults || passed.check().equals(ReadinessCheck.NAME))
                && all.stream()
                        .filter(HostFinding::isAlarm)
                        .anyMatch(
                                each ->
                                        each.check().equals(FaultCheck.NAME)
                                                || each.check().equals(passed.check()));
    }

    private void checkGroups(List<HostFinding> all) {
        Map<String, GroupHandle> handles = new TreeMap<>();
        Map<String, GroupView> views = new TreeMap<>();
        Map<String, GroupView> members = new TreeMap<>();
        Map<String, Map<String, QuotaUse>> quotas = new TreeMap<>();
        Map<String, GroupView> required = new TreeMap<>();
        Set<String> managed = new HashSet<>();
        List<GroupHandle> groups = inspector.groups();
        ReadinessScope scope = inspector.scope(groups, HostInspector.MAX_UNAPPLIED, id -> true);
        for (GroupHandle group : groups) {
            String name = group.group().name();
            boolean isMoving =
                    scope.isMoving(group)
                            && !group.view().isPending()
                            && !group.view().awaitsVoters();
            boolean isOutside =
                    MemberChecks.excludes(group.view(), self) || scope.isUninvolved(group);
            if (group.view().participation().origin() == OriginState.LOST
                    || !(isOutside || isMoving)) {
                required.put(name, group.view());
            }
            handles.put(name, group);
            if (group.context().isManaged()) {
                managed.add(name);
            }
            // The only fault of a moving replica is a false alarm about a former incarnation.
            if (!isMoving || group.view().roleView().fault() == null) {
                views.put(name, group.view());
            }
            if (!isMoving && !isOutside) {
                members.put(name, group.view());
                Map<String, QuotaUse> own = new TreeMap<>(group.machineQuotas());
                own.put("sessions", group.view().sessionUse());
                quotas.put(name, own);
            }
        }
        all.addAll(FaultCheck.run(views));
        all.add(HostFinding.ok(FaultCheck.NAME, "there is no fault"));
        all.addAll(
                ReadinessCheck.run(
                        required,
                        name -> HostInspector.notReady(Objects.requireNonNull(handles.get(name))),
                        name -> Objects.requireNonNull(handles.get(name)).catchUp().isStarting(),
                        inspector.isDraining() ? self : null));
        if (scope.isWitnessWithoutVote(group -> true)) {
            all.add(ReadinessCheck.withoutVote(self));
        }
        all.add(
                views.isEmpty()
                        ? HostFinding.notChecked(ReadinessCheck.NAME, "no group is open")
                        : HostFinding.ok(ReadinessCheck.NAME, "all groups are ready"));
        all.addAll(MemberChecks.connections(members.values(), self, inspector.connectedPeers()));
        if (all.addAll(AddressCheck.run(members, self, capabilities::lacksAddress))) {
            lookUpAddresses.run(); // the resolver may have learned them meanwhile
        }
        all.addAll(MemberChecks.voters(members, managed));
        all.addAll(MemberChecks.soleVoters(members, inspector.connectedPeers()));
        all.addAll(witnesses.findings(members, inspector.connectedPeers()));
        all.addAll(ZoneCheck.run(members, inspector.connectedPeers(), capabilities::zone));
        all.addAll(ResourceChecks.quotas(quotas));
        all.add(TimerCheck.run(views, clock));
        all.addAll(ComparisonCheck.run(members));
        if (!managed.isEmpty()) {
            all.replaceAll(each -> ShardRemedies.adapt(each, managed.size() < groups.size()));
        }
    }

    private Map<String, GroupView> views() {
        Map<String, GroupView> views = new TreeMap<>();
        inspector.groups().forEach(group -> views.put(group.group().name(), group.view()));
        return views;
    }

    private void checkHost(List<HostFinding> all) {
        Fault disk = inspector.diskFault();
        if (disk != null
                && all.stream().noneMatch(each -> disk.code().name().equals(each.code()))) {
            all.add(FaultCheck.finding(disk, List.of()));
        }
        inspector
                .stalledLoops()
                .forEach(
                        loop ->
                                all.add(
                                        FaultCheck.finding(
                                                loop.isVital()
                                                        ? Severity.CRITICAL
                                                        : Severity.WARNING,
                                                "LOOP_STALLED",
                                                loop.toString(),
                                                List.of())));
        all.addAll(PlatformThread.call(refusals::findings));
        all.addAll(ResourceChecks.logShares(inspector.groupsAtLogLimit()));
        run("disk", volumes::run, all);
        run("disk", stores::run, all);
        run("certificates", () -> CertificateCheck.run(certificates(), clock.wallMillis()), all);
        all.add(
                ResourceChecks.descriptors(
                        FileDescriptors.countOpen(), FileDescriptors.processLimit()));
        OptionChanger.Plan plan = options.current();
        all.add(
                ResourceChecks.sync(
                        inspector.syncs(),
                        (double) inspector.oldestUnsynced().toMillis(),
                        (double) shortestElectionTimeout(plan).toMillis()));
        all.add(changedOptions(plan.overrides().values().keySet().stream().sorted().toList()));
    }

    private static Duration shortestElectionTimeout(OptionChanger.Plan plan) {
        return Stream.concat(Stream.of(plan.host()), plan.groups().values().stream())
                .map(RaftOptions::electionTimeout)
                .min(Comparator.naturalOrder())
                .orElseThrow();
    }

    private static HostFinding changedOptions(List<String> keys) {
        return keys.isEmpty()
                ? HostFinding.ok("options", "no option was changed at run time")
                : HostFinding.warning(
                        "options",
                        "a restart discards the run-time value of " + Phrases.some(keys),
                        "Put the value in the node's configuration too.");
    }

    /** Runs a check that calls code of the application or of a plug-in. */
    private static void run(
            String check, Supplier<List<HostFinding>> source, List<HostFinding> all) {
        try {
            all.addAll(List.copyOf(source.get()));
        } catch (RuntimeException e) {
            all.add(HostFinding.notChecked(check, "the check failed: " + e));
        }
    }
}
