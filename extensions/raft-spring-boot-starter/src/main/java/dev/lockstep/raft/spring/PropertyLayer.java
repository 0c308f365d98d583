package dev.lockstep.raft.spring;

import dev.lockstep.raft.config.ConfigLoader;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.env.CommandLinePropertySource;
import org.springframework.core.env.CompositePropertySource;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.util.ReflectionUtils;

/**
 * The {@code lockstep.*} values of one property source, with indexed items joined into lists.
 *
 * @param formerlyIgnored whether earlier releases did not read these values
 */
record PropertyLayer(
        PropertySource<?> source, Map<String, String> values, boolean formerlyIgnored) {
    private static final Pattern KEY =
            Pattern.compile("(?i)(lockstep[._\\[].+?)(?:[\\[_](\\d{1,4})[\\]_]?)?");

    /** The sources that a launcher fills. Their names also identify a wrapper around one. */
    private static final Set<String> LAUNCH_SOURCES =
            Set.of(
                    CommandLinePropertySource.COMMAND_LINE_PROPERTY_SOURCE_NAME,
                    StandardEnvironment.SYSTEM_PROPERTIES_PROPERTY_SOURCE_NAME,
                    StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME,
                    "spring.application.json",
                    "servletConfigInitParams",
                    "servletContextInitParams",
                    "jndiProperties");

    /** Returns whether an unset shell variable can have left a value of this layer empty. */
    boolean isFromLauncher() {
        return source instanceof CommandLinePropertySource<?>
                || source instanceof SystemEnvironmentPropertySource
                || LAUNCH_SOURCES.contains(source.getName());
    }

    /** Returns the layers of a source, highest precedence first. */
    static List<PropertyLayer> of(PropertySource<?> source) {
        if (ConfigurationPropertySources.isAttachedConfigurationPropertySource(source)) {
            return List.of(); // a view of all other sources
        } else if (source instanceof CompositePropertySource composite) {
            return composite.getPropertySources().stream().flatMap(s -> of(s).stream()).toList();
        } else if (source instanceof EnumerablePropertySource<?> enumerable) {
            List<String> names = List.of(enumerable.getPropertyNames());
            PropertyLayer plain = new PropertyLayer(source, read(source, names, ""), false);
            String prefix = prefixPattern(source);
            return prefix == null
                    ? List.of(plain)
                    : List.of(new PropertyLayer(source, read(source, names, prefix), true), plain);
        }
        return List.of(new PropertyLayer(source, read(source, knownNames(source), ""), true));
    }

    /** Asks a source that cannot list its names for every key, as Spring's binder does. */
    private static List<String> knownNames(PropertySource<?> source) {
        List<String> names = new ArrayList<>();
        for (String key : ConfigLoader.keys()) {
            String name = "lockstep." + key;
            if (source.containsProperty(name)) {
                names.add(name);
            } else {
                for (int i = 0; source.containsProperty(name + "[" + i + "]"); i++) {
                    names.add(name + "[" + i + "]");
                }
            }
        }
        return names;
    }

    /**
     * Returns a pattern for the prefix from {@code SpringApplication.setEnvironmentPrefix}, or
     * null. Boot 3 and 4 declare its getter in different interfaces.
     */
    private static @Nullable String prefixPattern(PropertySource<?> source) {
        Method getter = ReflectionUtils.findMethod(source.getClass(), "getPrefix");
        if (!(source instanceof SystemEnvironmentPropertySource) || getter == null) {
            return null;
        }
        ReflectionUtils.makeAccessible(getter);
        if (!(ReflectionUtils.invokeMethod(getter, source) instanceof String prefix)
                || prefix.isBlank()) {
            return null;
        }
        return Arrays.stream(prefix.split("[._-]"))
                .map(Pattern::quote)
                .collect(Collectors.joining("[._-]?", "(?i)", "[._]"));
    }

    private static Map<String, String> read(
            PropertySource<?> source, List<String> names, String prefixPattern) {
        Pattern prefix = Pattern.compile(prefixPattern);
        Map<String, Map<Integer, String>> items = new TreeMap<>();
        for (String name : names) {
            Matcher start = prefix.matcher(name);
            Matcher parts = KEY.matcher(start.lookingAt() ? name.substring(start.end()) : "");
            if (parts.matches()) {
                String key =
                        parts.group(1).replaceAll("\\.?\\[([^\\[\\]]+)]", ".$1"); // groups[a.b]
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
        if (value instanceof Object[] array) {
            return text(Arrays.asList(array));
        } else if (value instanceof char[] characters) {
            return new String(characters);
        }
        return value instanceof Collection<?> list
                ? list.stream().map(String::valueOf).collect(Collectors.joining(","))
                : Objects.toString(value, "");
    }
}
