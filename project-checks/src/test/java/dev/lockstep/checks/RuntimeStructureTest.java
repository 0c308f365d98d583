package dev.lockstep.checks;

import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks the runtime against the order of packages on the architecture page, and its class cycles.
 */
@Tag("slow")
class RuntimeStructureTest {
    private static final String ROOT = "dev.lockstep.raft.";
    private static final int MAX_CYCLE = 12;
    private static final Pattern ROW = Pattern.compile("(?m)^\\| `(runtime[.a-z]*)` \\|");

    private static final JavaClasses CLASSES =
            new ClassFileImporter()
                    .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
                    .importPackages(ROOT + "runtime");

    /** The top-level classes of the runtime, each with those that it uses. */
    private static final Map<String, Set<String>> USES = readUses();

    private static Map<String, Set<String>> readUses() {
        Map<String, Set<String>> uses = new TreeMap<>();
        for (JavaClass type : CLASSES) {
            Set<String> used = uses.computeIfAbsent(topLevel(type), unused -> new TreeSet<>());
            for (Dependency dependency : type.getDirectDependenciesFromSelf()) {
                used.add(topLevel(dependency.getTargetClass().getBaseComponentType()));
            }
        }
        uses.values().forEach(used -> used.retainAll(uses.keySet()));
        return uses;
    }

    private static String topLevel(JavaClass type) {
        return type.getName().replaceFirst("\\$.*", "").replace(ROOT, "");
    }

    private static String packageOf(String type) {
        return type.substring(0, type.lastIndexOf('.'));
    }

    @Test
    void packageUsesOnlyThoseAboveItOnTheArchitecturePage() throws IOException {
        String page = Files.readString(Path.of("../docs/internals/architecture.md"));
        String table = page.substring(page.indexOf("### The runtime's packages"));
        List<String> order = ROW.matcher(table).results().map(row -> row.group(1)).toList();

        assertThat(order)
                .as("the page's rows")
                .containsExactlyInAnyOrderElementsOf(
                        USES.keySet().stream()
                                .map(RuntimeStructureTest::packageOf)
                                .collect(toSet()));
        assertThat(upwardUses(USES, order)).isEmpty();
    }

    @Test
    void onlyTheFormatCreatesTheMessagesOfPeerRequests() {
        String shared = "CountCopies|RequestAttributes|CheckCommands|CheckState|RequestLogTime";
        assertThat(CLASSES.stream().flatMap(type -> type.getConstructorCallsFromSelf().stream()))
                .filteredOn(call -> call.getTargetOwner().getSimpleName().matches(shared))
                .map(call -> topLevel(call.getOriginOwner()))
                .containsOnly("runtime.peer.PeerRequestFormat");
    }

    @Test
    void classCyclesAreSmall() {
        assertThat(largestCycle(USES)).isNotEmpty().hasSizeLessThanOrEqualTo(MAX_CYCLE);
    }

    @Test
    void bothChecksFindViolations() {
        Map<String, Set<String>> uses =
                Map.of(
                        "low.A",
                        Set.of("low.B"),
                        "low.B",
                        Set.of("high.C"),
                        "high.C",
                        Set.of("low.A", "low.D"),
                        "low.D",
                        Set.of(),
                        "high.E",
                        Set.of("low.A"));

        assertThat(upwardUses(uses, List.of("low", "high"))).containsExactly("low.B -> high.C");
        assertThat(largestCycle(uses)).containsExactly("high.C", "low.A", "low.B");
    }

    private static List<String> upwardUses(Map<String, Set<String>> uses, List<String> order) {
        List<String> upward = new ArrayList<>();
        uses.forEach(
                (type, used) ->
                        used.stream()
                                .filter(
                                        other ->
                                                order.indexOf(packageOf(other))
                                                        > order.indexOf(packageOf(type)))
                                .forEach(other -> upward.add(type + " -> " + other)));
        return upward;
    }

    /** Returns the largest set of classes that all reach each other. */
    private static List<String> largestCycle(Map<String, Set<String>> uses) {
        Map<String, Set<String>> reached = new TreeMap<>();
        uses.keySet()
                .forEach(
                        type ->
                                collect(
                                        type,
                                        uses,
                                        reached.computeIfAbsent(type, unused -> new TreeSet<>())));
        return reached.keySet().stream()
                .map(
                        type ->
                                reached.get(type).stream()
                                        .filter(other -> reached.get(other).contains(type))
                                        .toList())
                .max(Comparator.comparingInt(List::size))
                .orElseThrow();
    }

    private static void collect(String type, Map<String, Set<String>> uses, Set<String> reached) {
        if (reached.add(type)) {
            uses.get(type).forEach(other -> collect(other, uses, reached));
        }
    }
}
