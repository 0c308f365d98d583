package dev.lockstep.raft.benchmarks.services;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads the logs of processes, given as lines by the name of the process. */
final class Logs {
    private static final Pattern WARNING = Pattern.compile("[\\d:.]+ ((?:WARN|ERROR) .*)");
    private static final Pattern NUMBER = Pattern.compile("\\b[0-9a-f-]{8,}\\b|\\d+([.,]\\d+)*");
    private static final int MAX_LENGTH = 200;

    private Logs() {}

    /** Counts warnings and errors by the start of their text, without its numbers. */
    static Map<String, Integer> warnings(Map<String, List<String>> logs) {
        Map<String, Integer> counts = new TreeMap<>();
        logs.values().stream()
                .flatMap(List::stream)
                .map(WARNING::matcher)
                .filter(Matcher::matches)
                .map(line -> NUMBER.matcher(line.group(1)).replaceAll("#"))
                .forEach(
                        text ->
                                counts.merge(
                                        text.substring(0, Math.min(text.length(), MAX_LENGTH)),
                                        1,
                                        Integer::sum));
        return counts;
    }

    /** Names the processes that ran out of memory, if there are any. */
    static Optional<String> outOfMemory(Map<String, List<String>> logs) {
        return logs.entrySet().stream()
                .filter(
                        log ->
                                log.getValue().stream()
                                        .anyMatch(
                                                line ->
                                                        line.contains(
                                                                "java.lang.OutOfMemoryError")))
                .map(Map.Entry::getKey)
                .reduce((names, name) -> names + " and " + name)
                .map(names -> "OutOfMemoryError on " + names);
    }
}
