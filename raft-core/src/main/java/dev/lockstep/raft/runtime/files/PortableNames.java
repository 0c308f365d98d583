package dev.lockstep.raft.runtime.files;

import dev.lockstep.raft.spi.Directories;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Locale;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * Names files after groups, nodes and clusters, by the same rules on every system so that the files
 * can be copied between systems. A name is used as it is unless Windows would read it as a device
 * or drop its last dot, or it differs only in case from another name in its directory.
 */
public final class PortableNames {
    private static final Pattern UNUSABLE =
            Pattern.compile("(?i)(con|prn|aux|nul|com\\d|lpt\\d)(\\..*)?|.*\\.");

    private PortableNames() {}

    /**
     * Returns the path for a name. A file that exists under either form of the name keeps it: other
     * names may have come or gone since it was written, and earlier releases escaped none.
     *
     * @param suffix the text after the name, which is never escaped
     * @param hasTwin whether another name in the directory differs from this one only in case
     */
    public static Path resolve(Path directory, String name, String suffix, boolean hasTwin) {
        Path escaped = directory.resolve(escape(name) + suffix);
        if (Files.exists(escaped, LinkOption.NOFOLLOW_LINKS)) {
            return escaped;
        }
        String plain = name + suffix;
        boolean usable = !hasTwin && !UNUSABLE.matcher(plain).matches();
        // Only a listing tells the file from a device or from its twin.
        return usable || isListed(directory, plain) ? directory.resolve(plain) : escaped;
    }

    /** Returns whether a directory has an entry that differs from the name only in case. */
    public static boolean hasTwinIn(Path directory, String name) {
        try {
            return lists(directory, other -> other.equalsIgnoreCase(name) && !other.equals(name));
        } catch (IOException e) {
            return false; // a shared directory may be writable but not readable
        }
    }

    /** Returns the form that a name shares with its twins. */
    public static String fold(String name) {
        return name.toLowerCase(Locale.ROOT);
    }

    /**
     * Replaces each dot with a plus sign, which no name contains, and appends a plus sign and the
     * positions of the capital letters as a hexadecimal bit mask.
     */
    public static String escape(String name) {
        BigInteger capitals = BigInteger.ZERO;
        for (int i = 0; i < name.length(); i++) {
            if (Character.isUpperCase(name.charAt(i))) {
                capitals = capitals.setBit(i);
            }
        }
        return name.replace('.', '+') + "+" + capitals.toString(16);
    }

    private static boolean isListed(Path directory, String name) {
        try {
            return lists(directory, name::equals);
        } catch (IOException e) {
            Path file = directory.resolve(name);
            return Files.isRegularFile(file) || Files.isDirectory(file);
        }
    }

    private static boolean lists(Path directory, Predicate<String> name) throws IOException {
        return Directories.list(directory).stream()
                .map(file -> String.valueOf(file.getFileName()))
                .anyMatch(name);
    }
}
