package dev.lockstep.raft.config;

import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.transport.netty.TlsOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Combines configuration sources. Each is read when it is added, and overrides earlier ones key by
 * key. Keys ignore letter case and the separators {@code . - _}, and may start with {@code
 * lockstep.}. An empty string or collection clears a key that an earlier source has set, unless it
 * comes from the environment. A system property or an {@linkplain #arguments argument} cannot clear
 * a key that turns on authentication or TLS, except TLS files where plaintext is chosen too.
 *
 * <p>Adding a source throws {@link IllegalArgumentException} if it has an unknown key, or two
 * different values for one key. Not thread-safe.
 */
public final class ConfigLoader {
    private static final String ENVIRONMENT_PREFIX = "LOCKSTEP_";

    /** These keep an empty value, so that the error names its source. */
    private static final List<String> REQUIRED =
            List.of("cluster", "node", "peers", "storage.directory");

    /** Kubernetes injects these for each service whose name starts with "lockstep". */
    private static final Pattern SERVICE_LINK =
            Pattern.compile(
                    "\\w+_(SERVICE_HOST=|SERVICE_PORT(_\\w+)?=|PORT_\\d+_(TCP|UDP|SCTP)\\w*="
                            + "|PORT=(tcp|udp|sctp)://)");

    private final Map<KeyName, Setting> settings = new LinkedHashMap<>();

    private final Map<KeyName, Setting> cleared = new LinkedHashMap<>();

    private final EmptiedGuards guards = new EmptiedGuards();

    private int sources;

    /** The name of the latest source, if it holds arguments. These may be added one by one. */
    private @Nullable String argumentSource;

    private @Nullable Function<String, TlsOptions> bundles;

    ConfigLoader() {}

    /** Returns every key except those under {@code groups}, for sources that cannot be listed. */
    public static List<String> keys() {
        return Keys.ALL;
    }

    /**
     * Adds a properties file in UTF-8. A leading byte order mark is ignored.
     *
     * @throws IOException if the file cannot be read or decoded
     */
    public ConfigLoader file(Path file) throws IOException {
        return add(PropertiesFile.read(file, ConfigLoader::refuse));
    }

    /** Adds entries as one source. */
    public ConfigLoader entries(List<ConfigEntry> entries) {
        return add(entries.stream().map(ConfigEntry::toSetting).toList());
    }

    /** Adds properties, including their defaults. */
    public ConfigLoader properties(Properties properties) {
        return properties(properties, "");
    }

    /**
     * Adds the properties that start with a prefix, and ignores the others.
     *
     * @param prefix removed from each key; for example {@code "lockstep."}
     */
    public ConfigLoader properties(Properties properties, String prefix) {
        Map<String, Object> all = new TreeMap<>();
        properties.stringPropertyNames().forEach(key -> all.put(key, properties.getProperty(key)));
        properties.forEach((key, value) -> all.put(key.toString(), value)); // not only strings
        List<Setting> layer = new ArrayList<>();
        all.forEach(
                (key, value) -> {
                    if (hasPrefix(key, prefix)) {
                        flatten(key.substring(prefix.length()), value, "properties", layer);
                    }
                });
        // The properties may be a copy of the system's, or have those as their defaults.
        Set<String> system =
                System.getProperties().stringPropertyNames().stream()
                        .filter(key -> hasPrefix(key, prefix))
                        .filter(key -> Objects.equals(all.get(key), System.getProperty(key)))
                        .map(key -> key.substring(prefix.length()))
                        .collect(Collectors.toSet());
        return add(layer, sources + 1, true, setting -> !system.contains(setting.key()));
    }

    /** Adds a map of strings, numbers, booleans, durations, paths, collections or nested maps. */
    public ConfigLoader map(Map<String, ?> values) {
        return map(values, "map");
    }

    /**
     * Adds a map, as {@link #map(Map)} does.
     *
     * @param source the map's name in error messages
     */
    public ConfigLoader map(Map<String, ?> values, String source) {
        return add(flatten(values, source));
    }

    /**
     * Adds values that a launch script may have left empty by accident, such as command-line
     * arguments. Unlike {@link #map(Map, String)}, they cannot turn authentication or TLS off by
     * being empty: loading fails instead, unless a {@code plaintext} key asks for no TLS.
     *
     * @param source the values' origin in error messages
     */
    public ConfigLoader arguments(Map<String, ?> values, String source) {
        int position = Objects.equals(source, argumentSource) ? sources : sources + 1;
        add(flatten(values, source), position, true, setting -> false);
        argumentSource = source;
        return this;
    }

    /** Adds this process's environment, as {@link #environment(Map)} does. */
    public ConfigLoader environment() {
        return environment(System.getenv());
    }

    /** Adds the variables that start with {@code LOCKSTEP_}, except Kubernetes service links. */
    public ConfigLoader environment(Map<String, String> variables) {
        return environment(variables, ConfigLoader::refuse);
    }

    /**
     * Adds variables from an environment in which other programs use the prefix too.
     *
     * @param onUnknown receives a message for each unknown variable, which is then skipped
     */
    public ConfigLoader environment(Map<String, String> variables, Consumer<String> onUnknown) {

        List<Setting> layer = new ArrayList<>();
        for (Map.Entry<String, String> variable : new TreeMap<>(variables).entrySet()) {
            String name = variable.getKey();
            if (!hasPrefix(name, ENVIRONMENT_PREFIX)) {
                continue;
            }
            Setting setting = new Setting(name, variable.getValue(), "environment");
            KeyName key = KeyName.parse(name);
            if (key != null) {
                // Kubernetes passes an empty value for a zone label that the pod lacks.
                if (!key.name().equals("zone") || !variable.getValue().isEmpty()) {
                    layer.add(setting);
                }
            } else if (name.length() > KeyName.MAX_LENGTH
                    || !SERVICE_LINK.matcher(name + "=" + variable.getValue()).lookingAt()) {
                String nearest =
                        KeyName.nearest(name).replaceAll("[.-]", "_").toUpperCase(Locale.ROOT);
                onUnknown.accept(unknown(setting, ENVIRONMENT_PREFIX + nearest));
            }
        }

        // A variable is often empty by accident.
        return add(layer, sources + 1, false, setting -> false);
    }

    /**
     * Sets how the name in a {@code tls.bundle} key is looked up. The Spring Boot starter calls it.
     *
     * @param lookup throws {@link IllegalArgumentException} for an unknown name
     * @since 0.12
     */
    public ConfigLoader tlsBundles(Function<String, TlsOptions> lookup) {
        bundles = lookup;
        return this;
    }

    private Setting withBundle(KeyName key, Setting setting) {
        return bundles == null || !key.name().endsWith("tls.bundle")
                ? setting
                : new Setting(
                        setting.key(), new TlsBundle(setting.value(), bundles), setting.source());
    }

    /**
     * Parses the values in effect. May resolve host names, but opens no storage and binds no port.
     *
     * @throws IllegalArgumentException if a required key is missing or a value is invalid
     */
    public HostConfig load() {
        Map<String, Setting> host = new TreeMap<>();
        Map<String, Map<String, Setting>> groups = new TreeMap<>();
        settings.forEach(
                (key, setting) -> {
                    Map<String, Setting> scope =
                            key.group().isEmpty()
                                    ? host
                                    : groups.computeIfAbsent(key.group(), group -> new TreeMap<>());
                    scope.put(key.name(), withBundle(key, setting));
                });
        Map<String, Setting> clearedKeys = clearedByKey();
        guards.checkHost(host, clearedKeys);
        new ClearedKeys(host, clearedKeys).removeDependents();
        return new HostConfig(new Settings(host), groups);
    }

    /**
     * Returns a builder of a remote client, from {@code cluster} and the {@code client.*} keys.
     *
     * @throws IllegalArgumentException if a required key is missing or a value is invalid
     */
    public RaftClient.Builder loadClient() {
        Map<String, Setting> byKey = new TreeMap<>();
        settings.forEach((key, setting) -> byKey.put(key.name(), withBundle(key, setting)));
        Map<String, Setting> clearedKeys = clearedByKey();
        guards.checkClient(byKey, clearedKeys);
        new ClearedKeys(byKey, clearedKeys).removeDependents();
        return ClientConfig.client(new Settings(byKey));
    }

    private Map<String, Setting> clearedByKey() {
        Map<String, Setting> byKey = new TreeMap<>();
        cleared.forEach((key, setting) -> byKey.put(key.name(), setting));
        return byKey;
    }

    private ConfigLoader add(List<Setting> layer) {
        return add(layer, sources + 1, true, setting -> true);
    }

    private ConfigLoader add(
            List<Setting> layer, int position, boolean mayClear, Predicate<Setting> deliberate) {
        Map<KeyName, Setting> added = new LinkedHashMap<>();
        for (Setting setting : layer) {
            Setting other = added.put(resolve(setting), setting);
            if (other != null && !other.value().toString().equals(setting.value().toString())) {
                throw new IllegalArgumentException(
                        other + " and " + setting + " give one key different values; remove one");
            }
        }
        sources = position;
        argumentSource = null;
        added.forEach(
                (key, setting) -> {
                    boolean overrides = settings.remove(key) != null || cleared.remove(key) != null;
                    boolean clears =
                            mayClear
                                    && overrides
                                    && !REQUIRED.contains(key.name())
                                    && "".equals(setting.value());
                    (clears ? cleared : settings).put(key, setting);
                    guards.record(key.name(), setting, position, deliberate.test(setting));
                });
        return this;
    }

    private static KeyName resolve(Setting setting) {
        KeyName key = KeyName.parse(setting.key());
        if (key == null) {
            throw new IllegalArgumentException(unknown(setting, KeyName.nearest(setting.key())));
        }
        if (!key.group().isEmpty()) {
            GroupId group = setting.as(value -> GroupId.of(key.group()));
            if (!Keys.PER_GROUP.contains(key.name())) {
                throw new IllegalArgumentException(
                        setting
                                + ": "
                                + key.name()
                                + " applies to the whole host and cannot be set for group "
                                + group);
            }
        }
        return key;
    }

    private static List<Setting> flatten(Map<String, ?> values, String source) {
        List<Setting> layer = new ArrayList<>();
        values.forEach((key, value) -> flatten(key, value, source, layer));
        return layer;
    }

    private static void flatten(
            String key, @Nullable Object value, String source, List<Setting> layer) {
        if (value instanceof Map<?, ?> nested) {
            nested.forEach((name, item) -> flatten(key + "." + name, item, source, layer));
        } else if (value instanceof Object[] items) {
            flatten(key, Arrays.asList(items), source, layer);
        } else if (value instanceof char[] characters) {
            flatten(key, new String(characters), source, layer);
        } else if (value instanceof Collection<?> items) {
            flatten(
                    key,
                    items.stream().map(String::valueOf).collect(Collectors.joining(",")),
                    source,
                    layer);
        } else {
            layer.add(new Setting(key, value == null ? "" : value, source));
        }
    }

    private static void refuse(String message) {
        throw new IllegalArgumentException(message);
    }

    private static boolean hasPrefix(String key, String prefix) {
        return KeyName.foldGroup(key).startsWith(KeyName.foldGroup(prefix));
    }

    private static String unknown(Setting setting, String nearest) {
        if (setting.key().length() > KeyName.MAX_LENGTH) {
            return "unknown key " + setting + "; no key is that long, so remove it";
        }
        return "unknown key " + setting + "; did you mean '" + nearest + "'?";
    }
}
