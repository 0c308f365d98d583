package dev.lockstep.raft.testkit.workload;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.testkit.application.Application;
import dev.lockstep.raft.testkit.check.Operation;
import dev.lockstep.raft.testkit.host.SimulatedCluster;
import dev.lockstep.raft.testkit.host.SimulatedMachine;
import dev.lockstep.raft.testkit.sim.SeededRandom;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** The clients of a run and their combined history. */
public final class Workload<I, O> {
    private final History<I, O> history = new History<>();
    private final List<SimulatedClient<I, O>> clients = new ArrayList<>();
    private final List<SessionClient<I, O>> sessions = new ArrayList<>();
    private final Set<ClientOperation<I, O>> open = new LinkedHashSet<>();
    private final Map<Payload, ApplyBounds> commands = new HashMap<>();
    private final ResultIndexChecker answers = new ResultIndexChecker();
    private final SimulatedCluster cluster;
    private final ClientSetup setup;
    private final Application<I, O> application;
    private final SeededRandom floods;
    private int lastClient;
    private long ids;

    /** The minimum and maximum number of times that a command may have been applied. */
    public static final class ApplyBounds {
        public int done;
        public int maybeDone;
    }

    public Workload(SimulatedCluster cluster, ClientSetup setup, Application<I, O> application) {
        this.setup = setup;
        this.cluster = cluster;
        this.application = application;
        this.floods = cluster.time().random().fork("floods");
        for (int i = 0; i < setup.clients(); i++) {
            clients.add(new SimulatedClient<>(cluster, this, nextClient()));
        }
        for (int i = 0; i < setup.sessions(); i++) {
            sessions.add(new SessionClient<>(cluster, this));
        }
    }

    /**
     * Adds a scheduled command to the history at the moment of its first application. If a client
     * has sent the same command, the entry may be that client's.
     */
    private void scheduledCommandApplied(Payload command, I input, O output) {
        long now = cluster.time().now();
        History.Pending<I, O> operation = history.invoke(nextClient(), input, now);
        ApplyBounds bounds = commands.get(command);
        boolean mayBeOfClient = bounds != null && bounds.maybeDone > bounds.done;
        begun(command);
        if (mayBeOfClient) {
            operation.unknown(now);
        } else {
            ended(command, Operation.Outcome.OK);
            operation.ok(output, now);
        }
    }

    public void start() {
        application.onScheduledCommand(this::scheduledCommandApplied);
        clients.forEach(SimulatedClient::start);
        sessions.forEach(SessionClient::start);
    }

    public void stop() {
        clients.forEach(SimulatedClient::stop);
        sessions.forEach(SessionClient::stop);
    }

    /** Proposes a burst of commands, each from a new client. */
    public void flood(SimulatedMachine machine, int count) {
        for (int i = 0; i < count && machine.isResponsive(); i++) {
            new ClientOperation<>(this, machine, nextClient(), application.drawForFlood(floods))
                    .begin();
        }
    }

    public boolean waits() {
        return !open.isEmpty()
                || sessions.stream().anyMatch(session -> session.waiting().findAny().isPresent());
    }

    /** Describes the outstanding requests. */
    public List<String> waiting() {
        return Stream.concat(
                        open.stream().map(ClientOperation::toString),
                        sessions.stream().flatMap(SessionClient::waiting))
                .toList();
    }

    public Application<I, O> application() {
        return application;
    }

    public ClientSetup setup() {
        return setup;
    }

    public SimulatedCluster cluster() {
        return cluster;
    }

    public ResultIndexChecker answers() {
        return answers;
    }

    public History<I, O> history() {
        return history;
    }

    /** Allocates a client id. Concurrent operations need distinct ids. */
    int nextClient() {
        return lastClient++;
    }

    long nextId() {
        return ids++;
    }

    void begun(ClientOperation<I, O> attempt) {
        open.add(attempt);
        if (attempt.isWrite()) {
            begun(attempt.payload());
        }
    }

    /** Records a proposal, which allows the command to be applied once more. */
    void begun(Payload command) {
        commands.computeIfAbsent(command, p -> new ApplyBounds()).maybeDone++;
    }

    void ended(ClientOperation<I, O> attempt, Operation.Outcome outcome) {
        open.remove(attempt);
        if (attempt.isWrite()) {
            ended(attempt.payload(), outcome);
        }
    }

    void ended(Payload command, Operation.Outcome outcome) {
        ApplyBounds tally = commands.getOrDefault(command, new ApplyBounds());
        switch (outcome) {
            case OK -> tally.done++;
            case FAILED -> tally.maybeDone--;
            case UNKNOWN -> {}
        }
    }

    public Map<Payload, ApplyBounds> commands() {
        return commands;
    }
}
