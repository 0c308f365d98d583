package dev.lockstep.raft.spring;

import dev.lockstep.raft.config.ConfigLoader;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.env.CompositePropertySource;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.util.function.SingletonSupplier;

/** Passes the {@code lockstep.*} properties of a Spring environment to a {@link ConfigLoader}. */
final class EnvironmentSettings {
    /** The keys that the starter reads itself. The loader does not know them. */
    static final List<String> STARTER_KEYS =
            List.of(
                    "enabled",
                    "join",
                    "coordination.enabled",
                    "coordination.group",
                    "coordination.client-name",
                    "coordination.stale-after",
                    "coordination.lease-ttl");

    private static final Logger LOG = LoggerFactory.getLogger(EnvironmentSettings.class);
    private static final Pattern KEY =
            Pattern.compile("(?i)(lockstep[._].+?)(?:[\\[_](\\d{1,4})[\\]_]?)?");
    private static final Pattern DATA_SIZE = Pattern.compile("(?i)^\\s*([\\d.]+\\s*[KMGT])B\\s*$");

    private final ConfigurableEnvironment environment;

    /** Lowest precedence first, which is the loader's order. */
    private final List<EnumerablePropertySource<?>> sources = new ArrayList<>();

    EnvironmentSettings(ConfigurableEnvironment environment) {
        this.environment = environment;
        environment.getPropertySources().forEach(this::collect);
    }

    private void collect(PropertySource<?> source) {
        if (source instanceof CompositePropertySource composite) {
            composite.getPropertySources().forEach(this::collect);
        } else if (source instanceof EnumerablePropertySource<?> enumerable) {
            sources.add(0, enumerable);
        }
    }

    /** Returns whether a key is set in any spelling, even to an empty value. */
    boolean has(String key) {
        return environment.containsProperty("lockstep." + key)
                || sources.stream()
                        .flatMap(source -> read(source).keySet().stream())
                        .anyMatch(name -> spells(name, key));
    }

    /** Returns the names, as they were written, of the settings that start with a key. */
    List<String> startingWith(String key) {
        return sources.stream()
                .flatMap(source -> read(source).keySet().stream())
                .filter(name -> fold(name).startsWith(fold("lockstep." + key)))
                .toList();
    }

    /** Adds every property source, so that it overrides what the loader already has. */
    ConfigLoader addTo(ConfigLoader loader) {
        for (EnumerablePropertySource<?> source : sources) {
            Map<String, String> values = read(source);
            if (source instanceof SystemEnvironmentPropertySource) {
                values.replaceAll(
                        (key, text) -> convert(key, environment.resolvePlaceholders(text)));
                loader.environment(values, message -> LOG.warn("Ignoring {}", message));
            } else if (source.getName()
                    .equals(StandardEnvironment.SYSTEM_PROPERTIES_PROPERTY_SOURCE_NAME)) {
                values.forEach((key, text) -> addSystemProperty(loader, key, text));
            } else {
                Map<String, LazyValue> layer = new TreeMap<>();
                values.forEach((key, text) -> layer.put(key, lazy(key, text)));
                loader.map(layer, source.getName());
            }
        }
        return loader;
    }

    /** An unknown system property is no error, because the testkit uses the same prefix. */
    private void addSystemProperty(ConfigLoader loader, String key, String text) {
        try {
            loader.map(Map.of(key, lazy(key, text)), "system properties");
        } catch (IllegalArgumentException e) {
            LOG.warn("Ignoring {}", e.getMessage());
        }
    }

    private LazyValue lazy(String key, String text) {
        return new LazyValue(
                SingletonSupplier.of(
                        () -> convert(key, environment.resolveRequiredPlaceholders(text))));
    }

    /** Returns a source's values for the loader, with indexed items joined into lists. */
    private static Map<String, String> read(EnumerablePropertySource<?> source) {
        Map<String, Map<Integer, String>> items = new TreeMap<>();
        for (String name : source.getPropertyNames()) {
            Matcher parts = KEY.matcher(name);
            if (parts.matches() && STARTER_KEYS.stream().noneMatch(key -> spells(name, key))) {
                String key = parts.group(1).replaceAll("\\.?\\[(.+?)]", ".$1"); // groups[a.b]
                int index = parts.group(2) == null ? -1 : Integer.parseInt(parts.group(2));
                items.computeIfAbsent(key, unused -> new TreeMap<>())
                        .put(index, text(source.getProperty(name)));
            }
        }
        Map<String, String> values = new TreeMap<>();
        items.forEach((key, list) -> values.put(key, String.join(",", list.values())));
        return values;
    }

    private static String text(@Nullable Object value) {
        return value instanceof List<?> list
                ? list.stream().map(String::valueOf).collect(Collectors.joining(","))
                : Objects.toString(value, "");
    }

    /** The loader rejects 64MB as ambiguous, but Spring defines it as 64 MiB. */
    private static String convert(String key, String text) {
        return fold(key).contains("bytes") ? DATA_SIZE.matcher(text).replaceFirst("$1iB") : text;
    }

    private static boolean spells(String name, String key) {
        return fold(name).equals(fold("lockstep." + key));
    }

    private static String fold(String name) {
        return name.replaceAll("[._-]", "").toLowerCase(Locale.ROOT);
    }

    /** Resolved when the loader reads it: placeholders in overridden values need not resolve. */
    private record LazyValue(Supplier<String> text) {
        @Override
        public String toString() {
            return text.get();
        }
    }
}
