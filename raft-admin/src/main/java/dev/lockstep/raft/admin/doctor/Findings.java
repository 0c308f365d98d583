package dev.lockstep.raft.admin.doctor;

import dev.lockstep.raft.admin.api.Finding;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Collects the findings of one check, and merges those that are the same on several nodes. */
final class Findings {
    private final String check;
    private final Map<Finding, List<String>> nodes = new LinkedHashMap<>();

    Findings(String check) {
        this.check = check;
    }

    void ok(@Nullable String node, String message) {
        add(node, Finding.OK, message, null);
    }

    void warn(@Nullable String node, String message, String remedy) {
        add(node, Finding.WARNING, message, remedy);
    }

    void notChecked(@Nullable String node, String reason) {
        add(node, Finding.NOT_CHECKED, reason, null);
    }

    private void add(
            @Nullable String node, String status, String message, @Nullable String remedy) {
        List<String> same =
                nodes.computeIfAbsent(
                        new Finding(check, status, List.of(), message, remedy),
                        unused -> new ArrayList<>());
        if (node != null && !same.contains(node)) {
            same.add(node);
        }
    }

    List<Finding> toList() {
        List<Finding> all = new ArrayList<>();
        nodes.forEach(
                (each, names) ->
                        all.add(
                                new Finding(
                                        check,
                                        each.status(),
                                        List.copyOf(names),
                                        each.message(),
                                        each.remedy())));
        return all;
    }

    static String duration(double millis) {
        if (millis < 10) {
            return String.format(Locale.ROOT, "%.1f ms", millis);
        } else if (millis < 10_000) {
            return Math.round(millis) + " ms";
        }
        Duration whole = Duration.ofMillis((long) millis);
        if (whole.toMinutes() < 2) {
            return whole.toSeconds() + " s";
        } else if (whole.toHours() < 2) {
            return whole.toMinutes() + " min";
        }
        return whole.toDays() < 2 ? whole.toHours() + " h" : whole.toDays() + " days";
    }

    /** Lists the first few items, because there may be thousands. */
    static String some(List<String> items) {
        return items.size() <= 3
                ? String.join(", ", items)
                : String.join(", ", items.subList(0, 3)) + " and " + (items.size() - 3) + " more";
    }
}
