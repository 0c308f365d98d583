package dev.lockstep.raft.storage.tools;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Recognizes shard sets among restored groups by their names, to give the right advice. */
final class RestoredShards {
    private static final Pattern SHARD = Pattern.compile("(.+)-\\d+-of-\\d+");

    private final Map<String, String> setByGroup = new HashMap<>();

    RestoredShards(List<String> groups) {
        for (String group : groups) {
            Matcher shard = SHARD.matcher(group);
            if (shard.matches() && groups.contains(shard.group(1) + "-directory")) {
                setByGroup.put(group, shard.group(1));
                setByGroup.put(shard.group(1) + "-directory", shard.group(1));
            }
        }
    }

    boolean contains(String group) {
        return setByGroup.containsKey(group);
    }

    void printAdvice(Terminal terminal) {
        for (String set : new TreeSet<>(setByGroup.values())) {
            terminal.print(
                    "The shard set '%1$s' moves nothing until you run 'lockstep shards hosts"
                            + " NODE,... --set %1$s'. Do not use 'lockstep members' on its groups.",
                    set);
        }
    }
}
