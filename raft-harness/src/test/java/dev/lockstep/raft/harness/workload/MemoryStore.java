package dev.lockstep.raft.harness.workload;

import dev.lockstep.raft.harness.history.Request;
import dev.lockstep.raft.harness.history.Response;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** A correct service for the built-in workloads that shares no code with their models. */
final class MemoryStore implements Client {
    private final Map<String, String> strings = new HashMap<>();
    private final Map<String, Long> counters = new HashMap<>();
    private final Map<String, Set<Long>> sets = new HashMap<>();

    @Override
    public synchronized Response invoke(Request request) {
        String key = request.key();
        List<String> args = request.arguments();
        Object result =
                switch (request.workload() + " " + request.function()) {
                    case "register write" -> strings.put(key, args.get(0));
                    case "register cas" -> strings.replace(key, args.get(0), args.get(1));
                    case "counter increment" ->
                            counters.merge(key, Long.valueOf(args.get(0)), Long::sum);
                    case "counter read" -> counters.getOrDefault(key, 0L);
                    case "set add" ->
                            sets.computeIfAbsent(key, k -> new TreeSet<>())
                                    .add(Long.valueOf(args.get(0)));
                    case "set read" ->
                            sets.getOrDefault(key, Set.of()).stream()
                                    .map(String::valueOf)
                                    .collect(Collectors.joining(" "));
                    case "append append" ->
                            strings.merge(key, args.get(0), String::concat).length();
                    default -> strings.getOrDefault(key, "");
                };
        return Response.ok(String.valueOf(result));
    }
}
