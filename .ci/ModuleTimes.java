import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.inject.Named;
import org.apache.maven.eventspy.AbstractEventSpy;
import org.apache.maven.execution.ExecutionEvent;

/**
 * A Maven extension that appends each module's wall and CPU time to the file that {@code
 * lockstep.times} names. The CPU time is that of the module's thread in Maven, and of the processes
 * that Maven starts in its directory. Those are sampled from {@code /proc}, so the last half second
 * of each is missing, and so are containers.
 */
@Named
public final class ModuleTimes extends AbstractEventSpy {
    private static final double TICKS_PER_SECOND = 100;

    private final Map<Path, Module> running = new ConcurrentHashMap<>();
    private final ScheduledExecutorService sampler =
            Executors.newSingleThreadScheduledExecutor(Thread.ofPlatform().daemon().factory());

    private record Module(long startNanos, long startCpuNanos, Map<Long, Long> ticksByChild) {}

    @Override
    public void init(Context context) {
        sampler.scheduleWithFixedDelay(this::sample, 0, 500, TimeUnit.MILLISECONDS);
    }

    @Override
    public void onEvent(Object any) {
        if (any instanceof ExecutionEvent event) {
            switch (event.getType()) {
                case ProjectStarted ->
                        running.put(
                                directoryOf(event),
                                new Module(
                                        System.nanoTime(), cpuNanos(), new ConcurrentHashMap<>()));
                case ProjectSucceeded, ProjectFailed ->
                        report(
                                event.getProject().getArtifactId(),
                                running.remove(directoryOf(event)));
                default -> {}
            }
        }
    }

    private static Path directoryOf(ExecutionEvent event) {
        return event.getProject().getBasedir().toPath();
    }

    private static long cpuNanos() {
        return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
    }

    private void sample() {
        ProcessHandle.current().children().forEach(this::sample);
    }

    private void sample(ProcessHandle child) {
        try {
            Path directory = Path.of("/proc/" + child.pid() + "/cwd").toRealPath();
            long ticks = 0;
            for (var each : Stream.concat(Stream.of(child), child.descendants()).toList()) {
                ticks += ticksOf(each);
            }
            Module owner =
                    running.entrySet().stream()
                            .filter(module -> directory.startsWith(module.getKey()))
                            .max(Comparator.comparing(module -> module.getKey().getNameCount()))
                            .map(Map.Entry::getValue)
                            .orElse(null);
            if (owner != null) {
                owner.ticksByChild().merge(child.pid(), ticks, Math::max);
            }
        } catch (IOException _) {
            // A process has just ended. The next sample finds its time with its parent.
        }
    }

    /** Adds fields 14 to 17 of the status: the process's own time, and that of ended children. */
    private static long ticksOf(ProcessHandle process) throws IOException {
        String status = Files.readString(Path.of("/proc/" + process.pid() + "/stat"));
        String[] fromThird = status.substring(status.lastIndexOf(')') + 2).split(" ");
        return Stream.of(fromThird).skip(11).limit(4).mapToLong(Long::parseLong).sum();
    }

    private static void report(String name, Module module) {
        long ticks = module.ticksByChild().values().stream().mapToLong(Long::longValue).sum();
        double wall = (System.nanoTime() - module.startNanos()) / 1e9;
        double cpu = (cpuNanos() - module.startCpuNanos()) / 1e9 + ticks / TICKS_PER_SECOND;
        try {
            Files.writeString(
                    Path.of(System.getProperty("lockstep.times")),
                    "verify/" + name + " " + Math.round(wall) + " " + Math.round(cpu) + "\n",
                    StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
