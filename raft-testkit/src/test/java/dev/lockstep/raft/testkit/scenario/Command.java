package dev.lockstep.raft.testkit.scenario;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Represents one scenario command: words and {@code name=value} pairs separated by whitespace, such
 * as {@code vote node=2 from=1}. It tracks which arguments were read, so that misspelled ones are
 * detected. Not thread-safe.
 */
public final class Command {
    private final String text;
    private final List<String> words = new ArrayList<>();
    private final Map<String, String> values = new LinkedHashMap<>();
    private final Set<String> used = new HashSet<>();

    private Command(String text) {
        this.text = text;
    }

    /**
     * Parses a line.
     *
     * @throws IllegalArgumentException if a key occurs twice
     */
    public static Command parse(String line) {
        Command command = new Command(line.strip());
        for (String part : command.text.split("\\s+", -1)) {
            int equals = part.indexOf('=');
            if (equals < 0) {
                command.words.add(part);
            } else if (command.values.put(part.substring(0, equals), part.substring(equals + 1))
                    != null) {
                throw new IllegalArgumentException("given twice: " + part.substring(0, equals));
            }
        }
        return command;
    }

    /** Returns the first word, or an empty string if there is none. */
    public String name() {
        return words.isEmpty() ? "" : words.get(0);
    }

    /**
     * Returns a word.
     *
     * @param at the word's position; the name is at 0
     * @throws IllegalArgumentException if there are too few words
     */
    public String word(int at) {
        if (at >= words.size()) {
            throw new IllegalArgumentException(name() + " needs " + at + " words after it");
        }
        used.add(words.get(at));
        return words.get(at);
    }

    /**
     * Returns the text after the first word as a new command, and marks all arguments of this one
     * as read.
     */
    public Command behindName() {
        String rest = text.substring(name().length());
        used.addAll(words);
        used.addAll(values.keySet());
        return parse(rest);
    }

    /** Returns whether the word occurs after the name, alone or as a key. */
    public boolean has(String word) {
        used.add(word);
        return words.indexOf(word) > 0 || values.containsKey(word);
    }

    /**
     * Returns the value of a required key.
     *
     * @throws IllegalArgumentException if the key is missing
     */
    public String value(String key) {
        used.add(key);
        String value = values.get(key);
        if (value == null) {
            throw new IllegalArgumentException(name() + " needs " + key + "=…");
        }
        return value;
    }

    public String value(String key, String otherwise) {
        return has(key) ? value(key) : otherwise;
    }

    /**
     * Returns the numeric value of a required key.
     *
     * @throws IllegalArgumentException if the key is missing or its value is not a number
     */
    public long number(String key) {
        String value = value(key);
        try {
            return Long.parseLong(value);
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException(key + " must be a number, not '" + value + "'", e);
        }
    }

    public long number(String key, long otherwise) {
        return has(key) ? number(key) : otherwise;
    }

    /**
     * Checks that every argument has been read.
     *
     * @throws IllegalArgumentException if one has not
     */
    public void requireAllUsed() {
        for (String word : words.subList(Math.min(1, words.size()), words.size())) {
            requireUsed(word);
        }
        values.keySet().forEach(this::requireUsed);
    }

    private void requireUsed(String part) {
        if (!used.contains(part)) {
            throw new IllegalArgumentException(name() + " does not accept '" + part + "'");
        }
    }

    @Override
    public String toString() {
        return text;
    }
}
