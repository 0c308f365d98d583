package dev.lockstep.compatibility;

import java.util.List;
import java.util.regex.Pattern;

/** Extracts names from pages, sources and help texts. */
final class Text {
    private Text() {}

    /** Returns the first group of every match. */
    static List<String> matches(String text, String regex) {
        return Pattern.compile(regex).matcher(text).results().map(m -> m.group(1)).toList();
    }
}
