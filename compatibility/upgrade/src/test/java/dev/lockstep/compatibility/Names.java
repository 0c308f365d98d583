package dev.lockstep.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.regex.Pattern;

/** Extracts names from reference pages and help texts. */
final class Names {
    private Names() {}

    /** Returns the first group of every match, of which there must be at least one. */
    static List<String> in(String text, String regex) {
        List<String> names =
                Pattern.compile(regex).matcher(text).results().map(m -> m.group(1)).toList();
        assertThat(names).as("matches of %s", regex).isNotEmpty();
        return names;
    }
}
