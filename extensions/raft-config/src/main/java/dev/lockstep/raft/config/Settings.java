package dev.lockstep.raft.config;

import dev.lockstep.raft.model.LogText;
import dev.lockstep.raft.runtime.options.OptionText;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;

/** The settings in effect for a host or one group, by canonical key. */
record Settings(Map<String, Setting> byKey) {
    Settings overriddenBy(Map<String, Setting> overrides) {
        Map<String, Setting> merged = new TreeMap<>(byKey);
        merged.putAll(overrides);
        return new Settings(merged);
    }

    boolean has(String key) {
        return byKey.containsKey(key);
    }

    Setting require(String key) {
        Setting setting = byKey.get(key);
        if (setting == null) {
            throw new IllegalArgumentException("the required key '" + key + "' is not set");
        }
        return setting;
    }

    <T> T get(String key, Function<Object, T> parser, T fallback) {
        return has(key) ? require(key).as(parser) : fallback;
    }

    <T> T apply(List<Keys.Key<T>> keys, T initial) {
        T result = initial;
        for (Keys.Key<T> key : keys) {
            T current = result;
            result = get(key.name(), value -> key.setter().apply(current, value), current);
        }
        return result;
    }

    /** Builds options. A failure gains the key and source of every option that it mentions. */
    <T> T validate(Supplier<T> builder) {
        try {
            return builder.get();
        } catch (IllegalArgumentException e) {
            List<String> words =
                    List.of(KeyName.fold(String.valueOf(e.getMessage())).split("\\W+"));
            List<String> origins = new ArrayList<>();
            byKey.forEach(
                    (key, setting) -> {
                        if (words.contains(KeyName.fold(key.substring(key.indexOf('.') + 1)))) {
                            origins.add(setting.toString());
                        }
                    });
            throw new IllegalArgumentException(
                    String.join(" and ", origins)
                            + ": "
                            + OptionText.withKeys(LogText.reason(e), Keys.ALL),
                    e);
        }
    }
}
