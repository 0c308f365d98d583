package dev.lockstep.raft.node;

import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.runtime.opening.OptionChanger;
import dev.lockstep.raft.runtime.options.GroupKey;
import dev.lockstep.raft.runtime.options.Overrides;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The options of a host at one moment, by configuration key. Values are in the syntax of the
 * configuration. Immutable.
 *
 * @see RaftHost#changeOptions
 */
public final class EffectiveOptions {
    private final OptionChanger.Plan plan;

    EffectiveOptions(OptionChanger.Plan plan) {
        this.plan = plan;
    }

    /** Returns the host's {@link RaftOptions}, memory budget and snapshot rate limit. */
    public Map<String, String> values() {
        Map<String, String> values = new TreeMap<>(plan.limits());
        GroupKey.ALL.forEach(key -> values.put(key.name(), key.in(plan.host())));
        return Collections.unmodifiableMap(values);
    }

    /**
     * Returns the values that differ from the host's, for each group that is open or is named in
     * {@link RaftHost.Builder#groupOptions(String, RaftOptions)}.
     */
    public Map<String, Map<String, String>> groups() {
        Map<RaftOptions, Map<String, String>> known = new HashMap<>();
        Map<String, Map<String, String>> groups = new TreeMap<>();
        plan.groups()
                .forEach(
                        (group, own) ->
                                groups.put(
                                        group.name(),
                                        known.computeIfAbsent(own, this::differences)));
        return Collections.unmodifiableMap(groups);
    }

    private Map<String, String> differences(RaftOptions own) {
        Map<String, String> values = new TreeMap<>();
        for (GroupKey key : GroupKey.ALL) {
            if (!key.in(own).equals(key.in(plan.host()))) {
                values.put(key.name(), key.in(own));
            }
        }
        return Collections.unmodifiableMap(values);
    }

    /** Returns the values that were set at run time, which a restart discards. */
    public Map<String, String> changed() {
        return plan.overrides().values();
    }

    /** Returns the keys that can be set at run time. */
    public List<String> changeable() {
        return Overrides.changeableKeys().stream().filter(values()::containsKey).toList();
    }
}
