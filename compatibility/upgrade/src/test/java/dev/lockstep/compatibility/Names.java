package dev.lockstep.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/** Extracts names from reference pages and help texts. */
final class Names {
    /** The releases whose names are compared. */
    static final List<Release> RELEASES = Release.THIRD.andLater();

    private Names() {}

    /** Returns the names that a file has in any of those releases. */
    static Set<String> released(String file, String regex) throws Exception {
        Set<String> names = new TreeSet<>();
        for (Release release : RELEASES) {
            names.addAll(in(Files.readString(Modules.resolve(release.source(), file)), regex));
        }
        return names;
    }

    /** Returns the first group of every match, of which there must be at least one. */
    static List<String> in(String text, String regex) {
        List<String> names =
                Pattern.compile(regex).matcher(text).results().map(m -> m.group(1)).toList();
        assertThat(names).as("matches of %s", regex).isNotEmpty();
        return names;
    }
}
