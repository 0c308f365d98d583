package dev.lockstep.raft.runtime;

import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.RaftMetrics;
import dev.lockstep.raft.spi.Transport;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A loop that owns the cores of groups. What happens elsewhere (a client's call, a sync, an applied
 * batch) is posted to its mailbox; what the transport brings comes without a hand-off where the
 * loop is lent. All that is at hand is sorted by groups; each has one turn, and their effects leave
 * together, in one write to the log and one flush of the network.
 */
final class HostLoop {
    private static final Logger LOG = LoggerFactory.getLogger(HostLoop.class);

    /** So many tasks run before the effects of the first must leave. */
    private static final int BATCH = 1024;

    private final Clock clock;
    private final Transport transport;
    private final RaftMetrics metrics;
    private final boolean isMeasured;
    private final ConcurrentLinkedQueue<Runnable> mailbox = new ConcurrentLinkedQueue<>();

    /**
     * Whether the loop will look into the mailbox; true before the start, when there is no loop to
     * do so.
     */
    private final AtomicBoolean scheduled = new AtomicBoolean(true);

    /**
     * When that became true; written by whoever made it so, and read by the loop before it ends.
     */
    private long scheduledNanos;

    /** When the batch at hand began; meaningful while {@code isStepping}. */
    private long batchNanos;

    private boolean isStepping;

    private final Replicas replicas = new Replicas(this);
    private final List<GroupTurn> due = new ArrayList<>();
    private final Hearing hearing = new Hearing(this);
    private volatile EventLoop loop = NotStarted.LOOP;
    private volatile @Nullable EventLoop transportLoop;
    private volatile String name = "";
    private @Nullable LogWriter writer;
    private final HostWatch watch;
    private final Inflow inflow = new Inflow();
    private volatile long probedNanos;
    private final EntryMemory memory;
    private final LineLimit news;
    private final LineLimit warnings;

    /** Whether something was sent that belongs to no replica. */
    private boolean unflushed;

    /** Whether it was told. */
    private boolean transportThrew;

    /**
     * @param memory for the entries of all groups of the host
     * @param watch gives this loop the one that all loops of the host share
     */
    HostLoop(
            Clock clock,
            Transport transport,
            RaftMetrics metrics,
            EntryMemory.Host memory,
            Function<HostLoop, HostWatch> watch) {
        this.memory = new EntryMemory(memory, this::post);
        this.clock = clock;
        this.news = new LineLimit(clock::nanoTime);
        this.warnings = new LineLimit(clock::nanoTime);
        this.transport = transport;
        this.metrics = metrics;
        this.isMeasured = metrics != RaftMetrics.NONE;
        this.watch = watch.apply(this);
    }

    /**
     * Called once, when the transport runs already: what it has brought until now waits in the
     * mailbox.
     *
     * @param name of the loop
     */
    void start(String name, EventLoop loop, @Nullable LogWriter writer) {
        this.name = name;
        this.writer = writer;
        this.transportLoop = transport.loop();
        this.loop = loop;
        scheduledNanos = isMeasured ? clock.nanoTime() : 0;
        loop.execute(this::runMailbox);
    }

    String name() {
        return name;
    }

    EventLoop loop() {
        return loop;
    }

    /**
     * Runs the task here once that time has come, and the loop that hears the transport has turned
     * since: or a peer's silence would be taken for its own fault while that loop stood still.
     */
    EventLoop.Cancellation at(long deadlineNanos, Runnable task) {
        return loop.at(
                deadlineNanos, watch.host() == this ? () -> post(task) : () -> hearing.first(task));
    }

    /** The same after a time, unless the loop has ended then. */
    void after(long nanos, Runnable task) {
        EventLoop.Cancellation unused = at(clock.nanoTime() + nanos, task);
    }

    /** Returns whether the caller runs on the loop that the transport lends to this host. */
    boolean inTransportLoop() {
        EventLoop lent = transportLoop;
        return lent != null && lent.inLoop();
    }

    Clock clock() {
        return clock;
    }

    RaftMetrics metrics() {
        return metrics;
    }

    /**
     * Queues a message of a replica.
     *
     * @return false when it surely isn't on its way
     */
    boolean send(NodeId to, Envelope envelope) {
        try {
            return transport.send(to, envelope);
        } catch (Throwable e) {
            if (!transportThrew) {
                transportThrew = true;
                Thrown.log(
                        LOG,
                        "Transport {} threw; its messages count as lost, and it isn't said again",
                        transport.getClass().getName(),
                        e);
            }
            return true; // it may have left: who sends it again at once could have it done twice
        }
    }

    /** The largest that it takes. */
    long maxMessageBytes() {
        return transport.maxMessageBytes();
    }

    HostWatch watch() {
        return watch;
    }

    /** For what is logged of one of its groups. */
    GroupLog log(GroupId group, GroupView view) {
        return new GroupLog(watch.node(), group, view, news, warnings);
    }

    EntryMemory memory() {
        return memory;
    }

    Hearing hearing() {
        return hearing;
    }

    /** Those that it owns. */
    Replicas replicas() {
        return replicas;
    }

    /** Sends what belongs to no replica; it leaves with the effects of this batch. */
    void send(NodeId to, ReplicaId from, long group, Message message) {
        boolean unused = send(to, new Envelope(group, from, message));
        unflushed = true;
    }

    /** Something was sent outside of a group's turn; it leaves with the effects of this batch. */
    void flushSoon() {
        unflushed = true;
    }

    // ---- for any thread ----

    /**
     * Whether what was posted at an earlier call has been run since, or may yet be in time. It
     * posts something itself.
     */
    boolean turnsWithin(long nanos) {
        long since = probedNanos;
        if (since != 0) {
            return clock.nanoTime() - since < nanos;
        }
        probedNanos = clock.nanoTime() | 1; // 0 says that none is under way
        post(() -> probedNanos = 0);
        return true;
    }

    /** Counts, so it is for whoever looks now and then. */
    int mailboxDepth() {
        return mailbox.size();
    }

    /** Runs the task in the loop, before any group's turn. Any thread may call it. */
    void post(Runnable task) {
        mailbox.add(task);
        runSoon();
    }

    /** The same once the loop runs for another reason. Any thread may call it. */
    void postQuietly(Runnable task) {
        mailbox.add(task);
    }

    private void runSoon() {
        if (scheduled.compareAndSet(false, true)) {
            scheduledNanos = isMeasured ? clock.nanoTime() : 0;
            loop.execute(this::runMailbox);
        }
    }

    /** The group has something to do, in its turn after this batch. */
    void due(GroupTurn turn) {
        due.add(turn);
    }

    void write(LogWriter.Job job) {
        if (writer != null) {
            writer.add(job);
        }
    }

    private void runMailbox() {
        long waitsSince = scheduledNanos;
        scheduled.set(false);
        if (isMeasured) {
            // The batch may have begun before: with what the transport brought.
            metrics.mailboxWaited(clock.nanoTime() - waitsSince);
            beginBatch();
        }
        long begunNanos = batchNanos;
        for (int i = 0; i < BATCH; i++) {
            Runnable task = mailbox.poll();
            if (task == null) {
                break;
            }
            runGuarded(task);
        }
        takeTurns();
        if (!mailbox.isEmpty() && scheduled.compareAndSet(false, true)) {
            scheduledNanos = begunNanos; // what is left has waited since then at least
            loop.execute(this::runMailbox);
        }
    }

    private void beginBatch() {
        if (isMeasured && !isStepping) {
            isStepping = true;
            batchNanos = clock.nanoTime();
        }
    }

    private void endBatch(int touched) {
        if (isStepping) {
            isStepping = false;
            if (touched > 0) {
                metrics.batchStepped(clock.nanoTime() - batchNanos, touched);
            }
        }
    }

    void runGuarded(Runnable task) {
        try {
            task.run();
        } catch (Throwable e) {
            Thrown.log(LOG, "A task of the host's loop {} failed; this is a bug", name, e);
        }
    }

    /** Every group that has something to do gets its turn; then all their effects leave. */
    private void takeTurns() {
        if (due.isEmpty() && !unflushed) {
            endBatch(0);
            return;
        }
        unflushed = false;
        for (int i = 0; i < due.size(); i++) {
            due.get(i).take();
        }
        int taken = due.size();
        due.clear();
        if (writer != null) {
            writer.kick();
        }
        transport.flush();
        endBatch(taken);
    }

    // ---- what the transport tells ----

    void received(Envelope envelope) {
        if (loop.inLoop()) {
            beginBatch();
            deliver(envelope);
            return;
        }
        long bytes = Inflow.bytesOf(envelope.message());
        if (inflow.takes(envelope.message(), bytes)) {
            post(
                    () -> {
                        inflow.left(bytes);
                        deliver(envelope);
                    });
        } else {
            LOG.debug("Loop {} doesn't keep up, and a message to {} is lost", name, envelope);
        }
    }

    private void deliver(Envelope envelope) {
        if (watch.received(envelope.from().node(), envelope.message())) {
            return;
        }
        Replica replica = replicas.get(envelope.group());
        if (replica != null) { // a group that isn't open here, or not yet
            replica.messages.arrived(envelope.from(), envelope.message());
        }
    }

    /** No more of that is at hand for now. */
    void endOfBatch() {
        if (loop.inLoop() && (!due.isEmpty() || unflushed)) {
            runSoon(); // behind what other connections bring at the same time
        }
    }

    /** Stands in until {@link #start}. */
    private enum NotStarted implements EventLoop {
        LOOP;

        @Override
        public void execute(Runnable task) {
            throw new IllegalStateException("the host isn't started");
        }

        @Override
        public Cancellation at(long deadlineNanos, Runnable task) {
            throw new IllegalStateException("the host isn't started");
        }

        @Override
        public boolean inLoop() {
            return false;
        }

        @Override
        public void close() {}
    }
}
