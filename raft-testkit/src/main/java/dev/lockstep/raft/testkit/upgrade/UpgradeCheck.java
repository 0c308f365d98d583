package dev.lockstep.raft.testkit.upgrade;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.spi.DescribedFormat;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.logging.QuietLogging;
import dev.lockstep.raft.testkit.machine.OwnedMachines;
import dev.lockstep.raft.testkit.upgrade.Recording.Call;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks that a state machine still reads the commands and snapshots of earlier releases. Call
 * {@link #record} once per release and commit the file; call {@link #verify} in every build. Given
 * the previous release's jar, {@link #rollFrom(Path)} also tests a rolling deploy and its rollback.
 *
 * <p>Include every kind of command in the samples, and give each field a distinct value that is not
 * its default. If the state machine or a codec is a {@link DescribedFormat}, as those for JSON are,
 * the check also compares their types, including those that no sample covers.
 *
 * <p>A store is compared by {@link dev.lockstep.raft.spi.ComparableState}, its hashes and the
 * queries, and not by its files. The check closes the {@link AutoCloseable} state machines that it
 * creates. This class is not thread-safe.
 *
 * @param <C> the type of commands
 * @param <Q> the type of queries
 */
public final class UpgradeCheck<C, Q> {
    private static final String SUFFIX = ".recording";
    private static final Pattern RELEASE = Pattern.compile("\\w[\\w.+-]*");

    private final Supplier<? extends StateMachine> factory;
    private final Codecs<C, Q, ?> codecs;
    private final List<Payload> commands = new ArrayList<>();
    private final List<Payload> queries = new ArrayList<>();
    private final Set<String> changedFormats = new HashSet<>();
    private boolean comparesResults = true;

    private UpgradeCheck(Supplier<? extends StateMachine> factory, Codecs<C, Q, ?> codecs) {
        this.factory = Objects.requireNonNull(factory, "factory");
        this.codecs = Objects.requireNonNull(codecs, "codecs");
    }

    /**
     * Creates a check whose samples are payloads, and whose results must keep their exact bytes.
     *
     * @param factory returns a new instance each time; a durable one needs its own empty store
     */
    public static UpgradeCheck<Payload, Payload> of(Supplier<? extends StateMachine> factory) {
        Codec<Payload> bytes = Codec.of(payload -> payload, payload -> payload);
        return of(factory, new Codecs<>(bytes, bytes, bytes));
    }

    /**
     * Creates a check with typed samples. It also finds values that the command codec drops, and
     * accepts a result that differs only in its encoding.
     *
     * @param factory returns a new instance each time; a durable one needs its own empty store
     */
    public static <C, Q> UpgradeCheck<C, Q> of(
            Supplier<? extends StateMachine> factory, Codecs<C, Q, ?> codecs) {
        return new UpgradeCheck<>(factory, codecs);
    }

    /**
     * Adds commands for {@link #rollFrom}, and for {@link #record}, which applies them before and
     * after the snapshot.
     */
    @SafeVarargs
    public final UpgradeCheck<C, Q> commands(C... samples) {
        for (C sample : samples) {
            commands.add(codecs.commands().encode(sample));
        }
        return this;
    }

    /**
     * Adds queries for {@link #rollFrom}, and for {@link #record}, which runs them on the state of
     * the snapshot.
     */
    @SafeVarargs
    public final UpgradeCheck<C, Q> queries(Q... samples) {
        for (Q sample : samples) {
            queries.add(codecs.queries().encode(sample));
        }
        return this;
    }

    /**
     * Compares only results, events and queries with a release, and not the values in its stored
     * bytes. Use this after dropping a field on purpose or changing a binary format, and for
     * snapshots whose bytes vary. The release's recording must contain queries. Never use it to
     * accept a changed effect of a command: it also skips the comparison of the replayed with the
     * restored state. A {@link DescribedFormat} must still read omitted values as before.
     */
    public UpgradeCheck<C, Q> allowFormatChange(String release) {
        changedFormats.add(fileName(release));
        return this;
    }

    /**
     * Accepts results of commands and queries that differ from an earlier release's, such as a
     * reworded message. States and events must still be equal. A release that was passed to {@link
     * #allowFormatChange} is still compared by its results, since nothing else is left.
     */
    public UpgradeCheck<C, Q> allowResultChange() {
        comparesResults = false;
        return this;
    }

    /**
     * Upgrades a simulated cluster of three hosts from the previous release to the current code,
     * and rolls it back. Each step stops one host, starts it with the other release, and waits
     * until it is ready. The samples run while the host is down, and again with it as the leader,
     * followed by the next timer. A sample that the previous release refuses counts as a new
     * command: it is proposed only while a host runs that release, so it must be held back. A
     * command that has gained a field also needs a sample that leaves it at its default.
     *
     * <p>Throughout, each replica's results, events and state must equal those of the previous
     * release after the same commands, and each release must restore the other's snapshots.
     *
     * <p>A host also decodes the results of a leader that runs the other release. The check fails
     * if a typed state machine cannot. A new constant or subtype of a JSON result that no sample
     * returns is a warning, because a new command may return it.
     *
     * @param previous returns a new instance of the previous release each time; a durable one needs
     *     its own empty store
     * @throws AssertionError if a replica halts, differs, loses a write or does not become ready,
     *     or if a release cannot read a snapshot. The message names the step
     * @throws IllegalStateException if there are no commands
     */
    public void rollFrom(Supplier<? extends StateMachine> previous) {
        roll(previous, new ResultReaders(null, codecs.results()));
    }

    /**
     * Tests a deploy like {@link #rollFrom(Supplier)}, and also decodes the results of a state
     * machine that is not typed.
     *
     * @param previousCodecs the codecs of the previous release's hosts and clients
     * @since 0.10
     */
    public void rollFrom(
            Supplier<? extends StateMachine> previous, Codecs<?, ?, ?> previousCodecs) {
        roll(previous, new ResultReaders(previousCodecs.results(), codecs.results()));
    }

    /**
     * Tests a deploy like {@link #rollFrom(Supplier)}, from the release in a jar. That release's
     * state machine must have the name of the current one. Its constructor takes nothing, or the
     * {@link Path} of an empty directory for its store.
     *
     * @param jar a plain or Spring Boot jar, or a directory of classes. Classes that it lacks, and
     *     Lockstep's own, come from the test's class path
     * @throws IllegalArgumentException if the jar lacks that class or constructor
     * @since 0.12
     */
    public void rollFrom(Path jar) {
        Class<?> type;
        try (OwnedMachines machines = new OwnedMachines(factory)) {
            type = machines.get().getClass();
        }
        try (ReleasedJar release = new ReleasedJar(jar, type.getClassLoader())) {
            roll(release.factoryOf(type.getName()), new ResultReaders(null, codecs.results()));
        }
    }

    /**
     * Tests a deploy like {@link #rollFrom(Path)}, if the previous state machine has another name
     * or constructor.
     *
     * @since 0.12
     */
    public void rollFrom(Path jar, PreviousRelease previous) {
        try (ReleasedJar release = new ReleasedJar(jar, factory.getClass().getClassLoader())) {
            roll(release.factoryOf(previous), new ResultReaders(null, codecs.results()));
        }
    }

    /**
     * Creates the state machines of a release from its classes.
     *
     * @since 0.12
     */
    @FunctionalInterface
    public interface PreviousRelease {
        /**
         * Returns a new instance. A durable one needs its own empty store.
         *
         * @param classes loads the classes of the previous release
         * @throws ReflectiveOperationException if that release lacks a class or member
         */
        StateMachine create(ClassLoader classes) throws ReflectiveOperationException;
    }

    private void roll(Supplier<? extends StateMachine> previous, ResultReaders readers) {
        Objects.requireNonNull(previous, "previous");
        if (commands.isEmpty()) {
            throw new IllegalStateException("nothing to check: add samples with commands()");
        }
        boolean wasQuiet = QuietLogging.setQuiet(true);
        try (OwnedMachines older = new OwnedMachines(previous);
                OwnedMachines newer = new OwnedMachines(factory);
                RaftCluster cluster = RaftCluster.simulated(3, 1)) {
            Release from = new Release(false, older);
            Release to = new Release(true, newer);
            Baseline baseline =
                    new Baseline(
                            from, to, queries, comparesResults ? codecs.results() : null, readers);
            RollingDeploy deploy = new RollingDeploy(cluster, from, to, commands, baseline);
            deploy.run();
            ChangedCommands.requireOldForms(
                    older.get(), newer.get(), codecs.commands(), commands, deploy.newCommands());
        } finally {
            QuietLogging.setQuiet(wasQuiet);
        }
        readers.warnings().forEach(UpgradeCheck::warn);
    }

    /**
     * Writes the samples, their results and a snapshot to {@code RELEASE.recording}.
     *
     * @param directory the directory of recordings, which is created if necessary
     * @param release a name such as {@code 1.4.0}
     * @throws IllegalStateException if there are no commands, or the release is already recorded
     * @throws AssertionError if the current code fails its own recording; nothing is written
     * @throws UncheckedIOException if the file cannot be written
     */
    public void record(Path directory, String release) {
        Path file = directory.resolve(fileName(release));
        if (commands.isEmpty()) {
            throw new IllegalStateException("nothing to record: add samples with commands()");
        }
        if (Files.exists(file)) {
            throw new IllegalStateException(
                    file + " exists and was kept. Delete it only if that release never shipped.");
        }
        Recording recording = newRecording();
        check(file, recording, "was not written, because the current code cannot reproduce it");
        try {
            Files.createDirectories(directory);
            Files.writeString(file, recording.format(), StandardOpenOption.CREATE_NEW);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write " + file, e);
        }
    }

    /**
     * Checks the current code against every recording in a directory. It replays the commands in
     * one new instance and restores the snapshot in another. Both must give the recorded results
     * and events, and keep the recorded values in their own snapshots.
     *
     * <p>It logs a warning for each constant or subtype of a JSON result that no recorded release
     * can decode.
     *
     * @throws AssertionError if they do not, a recording is corrupt, or there is none
     * @throws UncheckedIOException if a file cannot be read
     */
    public void verify(Path directory) {
        try {
            List<Path> files = recordingsIn(directory);
            if (files.isEmpty()) {
                throw new AssertionError(
                        directory.toAbsolutePath()
                                + " has no recording, so nothing was checked. Call record() with"
                                + " the code of the last release, and commit the file.");
            }
            List<String> earlier = new ArrayList<>();
            String current = "";
            for (Path file : files) {
                Recording recording = read(file);
                current =
                        check(
                                file,
                                recording,
                                "shows that this code cannot safely replace that release");
                earlier.add(Formats.ofResults(recording.formats()));
            }
            ResultTypes.additions(earlier, current).forEach(UpgradeCheck::warn);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read the recordings in " + directory, e);
        }
    }

    /** Prints the warning if logging would drop it, as in a project without an SLF4J provider. */
    @SuppressWarnings("SystemOut")
    private static void warn(String warning) {
        Logger log = LoggerFactory.getLogger(UpgradeCheck.class);
        if (log.isWarnEnabled()) {
            log.warn("{}", warning);
        } else {
            System.err.println("WARN UpgradeCheck: " + warning);
        }
    }

    private Recording newRecording() {
        try (OwnedMachines machines = new OwnedMachines(factory)) {
            Replica replica = new Replica(machines);
            List<Call> before = applyCommands(replica);
            List<Call> answers = queries.stream().map(q -> new Call(q, replica.query(q))).toList();
            Payload snapshot = replica.snapshot();
            return new Recording(
                    new Formats(replica.machine(), codecs).descriptions(),
                    before,
                    answers,
                    snapshot,
                    applyCommands(replica));
        }
    }

    private List<Call> applyCommands(Replica replica) {
        List<Call> calls = new ArrayList<>();
        commands.forEach(command -> calls.add(new Call(command, replica.apply(command))));
        return calls;
    }

    /** Returns the description of the current results. */
    private String check(Path file, Recording recording, String meaning) {
        boolean comparesValues = !changedFormats.contains(String.valueOf(file.getFileName()));
        if (!comparesValues && recording.queries().isEmpty()) {
            throw new AssertionError(
                    file
                            + " has no queries, so allowFormatChange would leave its state"
                            + " unchecked. Record that release again with queries().");
        }
        try (OwnedMachines machines = new OwnedMachines(factory)) {
            return new Verification(
                            recording,
                            machines,
                            codecs,
                            comparesValues,
                            comparesResults || !comparesValues)
                    .run();
        } catch (AssertionError e) {
            throw new AssertionError(file + " " + meaning + ": " + e.getMessage(), e);
        }
    }

    private static Recording read(Path file) throws IOException {
        try {
            return Recording.parse(Files.readString(file, ISO_8859_1));
        } catch (IllegalArgumentException e) {
            throw new AssertionError(
                    file + " is damaged: " + e.getMessage() + ". Restore it from version control.",
                    e);
        }
    }

    private static List<Path> recordingsIn(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> file.toString().endsWith(SUFFIX)).sorted().toList();
        }
    }

    private static String fileName(String release) {
        if (!RELEASE.matcher(release).matches()) {
            throw new IllegalArgumentException(
                    "a release name must be usable as a file name, like 1.4.0: '" + release + "'");
        }
        return release + SUFFIX;
    }
}
