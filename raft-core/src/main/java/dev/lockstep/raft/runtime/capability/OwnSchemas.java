package dev.lockstep.raft.runtime.capability;

import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.spi.CommandSchema;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Tracks the command schemas of this host's groups, for {@link AdvertisedSchemas}. A group keeps
 * its schema while it is closed, and from the previous boot until it is opened.
 *
 * <p>A replica that opens with another schema also keeps the earlier ones until it has passed its
 * opening comparison. A faulty release thus holds back no command that the group accepts, whether
 * it halts, differs or dies. Thread-safe.
 */
final class OwnSchemas {
    /** A schema with more groups becomes a default, and its groups are no longer tracked. */
    static final int MAX_LISTED = 256;

    /** Leaves space for the schemas of several hosts in a reply. */
    static final int MAX_CHARS = 48 * 1024;

    private static final Logger LOG = Loggers.of(OwnSchemas.class);
    private static final String NO_SCHEMA = "";

    private final Map<String, Usage> usages = new TreeMap<>();
    private final Map<Long, Usage> listed = new HashMap<>();
    private final AdvertisedSchemas previous;
    private final Set<Long> stored;

    /** The schema IDs of each group on trial, in the order in which they are advertised. */
    private final Map<Long, List<String>> trials = new TreeMap<>();

    private boolean warned;

    private static final class Usage {
        final String id;
        final String compressed;
        final Set<Long> groups = new TreeSet<>();
        boolean isDefault;

        /** Null until a group of this boot has the schema. */
        @Nullable LocalSchema local;

        Usage(String id) {
            this.id = id;
            this.compressed = AdvertisedSchemas.compress(id);
        }

        boolean hasSchema() {
            return !id.equals(NO_SCHEMA);
        }
    }

    /** Starts from what the previous boot advertised for the groups that are still stored. */
    OwnSchemas(AdvertisedSchemas previous, List<Long> storedGroups) {
        this.previous = previous;
        this.stored = new HashSet<>(storedGroups);
        boolean hasUnlisted = false;
        for (long group : storedGroups) {
            List<String> ids = previous.listed().get(group);
            if (ids != null) {
                assign(group, usage(ids.getLast()));
            }
            if (ids != null && ids.size() > 1) {
                trials.put(group, ids);
            }
            hasUnlisted |= ids == null;
        }
        if (hasUnlisted) {
            previous.defaults().forEach(id -> makeDefault(usage(id)));
        }
    }

    /** Records the schema of a group that is being opened, and returns its shared form. */
    synchronized LocalSchema opened(long group, CommandSchema schema, String id) {
        Usage usage = usage(id);
        LocalSchema local = usage.local;
        if (local == null) {
            local = new LocalSchema(schema, id);
            usage.local = local;
        }
        startTrial(group, local);
        if (!listed.containsKey(group) && removePreviousDefault(local)) {
            makeDefault(usage); // the groups that are still closed will get this release too
        }
        assign(group, usage);
        return local;
    }

    private void startTrial(long group, LocalSchema local) {
        Usage current = listed.get(group);
        List<String> earlier = trials.get(group);
        if (earlier == null && current != null) {
            earlier = List.of(current.id);
        } else if (earlier == null && stored.contains(group)) {
            earlier = previous.candidates(group, local::isRelated);
        } else if (earlier == null) {
            earlier = List.of(NO_SCHEMA);
        }
        Set<String> ids = new LinkedHashSet<>();
        earlier.stream().filter(NO_SCHEMA::equals).forEach(ids::add);
        ids.add(local.id());
        ids.addAll(earlier);
        if (ids.size() > 1) {
            trials.put(group, List.copyOf(ids));
        }
    }

    /** Returns whether a group's replica has yet to pass with a schema that replaces another. */
    synchronized boolean replacesSchema(long group) {
        List<String> ids = trials.getOrDefault(group, List.of());
        return ids.size() > (ids.contains(NO_SCHEMA) ? 2 : 1);
    }

    /** Ends a group's trial, and returns whether it had one. */
    synchronized boolean passed(long group) {
        return trials.remove(group) != null;
    }

    private boolean removePreviousDefault(LocalSchema successor) {
        return usages.values()
                .removeIf(
                        old ->
                                old.isDefault
                                        && old.local == null
                                        && old.hasSchema()
                                        && successor.isRelated(old.id));
    }

    /** Records that a group has no schema, and returns whether the text may have changed. */
    synchronized boolean openedWithoutSchema(long group) {
        boolean advertises = advertises();
        trials.remove(group);
        assign(group, usage(NO_SCHEMA));
        return advertises;
    }

    /** Forgets a group, and returns whether the text may have changed. */
    synchronized boolean removed(long group) {
        stored.remove(group);
        boolean wasOnTrial = passed(group);
        return unlist(group) || wasOnTrial;
    }

    private boolean unlist(long group) {
        Usage usage = listed.remove(group);
        if (usage != null && usage.groups.remove(group) && usage.groups.isEmpty()) {
            usages.remove(usage.id);
        }
        return usage != null && (usage.hasSchema() || advertises());
    }

    private boolean advertises() {
        return usages.values().stream().anyMatch(Usage::hasSchema);
    }

    private Usage usage(String id) {
        return usages.computeIfAbsent(id, Usage::new);
    }

    private void assign(long group, Usage usage) {
        if (usage.groups.contains(group)) {
            return;
        }
        boolean unused = unlist(group);
        if (usage.groups.size() >= MAX_LISTED) {
            makeDefault(usage);
        } else if (!usage.isDefault) {
            usage.groups.add(group);
            listed.put(group, usage);
        }
    }

    private void makeDefault(Usage usage) {
        usage.isDefault = true;
        usage.groups.forEach(listed::remove);
        usage.groups.clear();
    }

    /** Returns the text to advertise, which is empty if no group has a schema. */
    synchronized String text() {
        // Groups without a schema matter only as exceptions from a default.
        boolean hasDefault = usages.values().stream().anyMatch(u -> u.isDefault && u.hasSchema());
        List<Usage> advertised = new ArrayList<>(usages.values());
        advertised.removeIf(usage -> !usage.hasSchema() && (usage.isDefault || !hasDefault));
        advertised.sort(Comparator.comparing(usage -> usage.local == null && usage.hasSchema()));
        List<String> entries = new ArrayList<>();
        advertised.forEach(
                each -> entries.add(AdvertisedSchemas.entry(each.compressed, each.groups)));
        entries.addAll(entriesOfTrials());
        StringJoiner text = new StringJoiner(";");
        for (String entry : entries) {
            if (text.length() + entry.length() < MAX_CHARS) {
                text.add(entry);
            } else if (!warned) {
                warned = true;
                LOG.warn(
                        "This host's command schemas exceed {} characters, so it advertises only"
                                + " some, and not all new commands are held back for it. Propose"
                                + " new kinds of command only once all members are upgraded",
                        MAX_CHARS);
            }
        }
        return text.toString();
    }

    private List<String> entriesOfTrials() {
        Map<List<String>, List<Long>> groups = new LinkedHashMap<>();
        trials.forEach(
                (group, ids) -> groups.computeIfAbsent(ids, _ -> new ArrayList<>()).add(group));
        List<String> entries = new ArrayList<>();
        groups.forEach(
                (ids, keys) -> {
                    List<Long> named = keys.size() > MAX_LISTED ? List.of() : keys;
                    for (String id : ids) {
                        Usage usage = usages.get(id);
                        String compressed =
                                usage == null ? AdvertisedSchemas.compress(id) : usage.compressed;
                        entries.add(AdvertisedSchemas.entry(compressed, named));
                        if (!id.equals(NO_SCHEMA) && previous.defaults().contains(id)) {
                            // It stands for the groups that the host has yet to open.
                            entries.add(AdvertisedSchemas.entry(compressed, List.of()));
                        }
                    }
                });
        return entries;
    }
}
