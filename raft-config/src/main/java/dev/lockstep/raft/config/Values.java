package dev.lockstep.raft.config;

import dev.lockstep.raft.runtime.options.OptionText;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses values. Messages do not repeat the input, which could be a misplaced secret. */
final class Values {
    private static final Pattern ADDRESS = Pattern.compile("(\\[[^\\]]+]|[\\w.-]+):(\\d{1,5})");
    private static final Pattern SHELL_SYNTAX = Pattern.compile("^[\"'~]|\\s#|\\$\\{");

    private Values() {}

    static String strip(String value) {
        return OptionText.strip(value);
    }

    static String text(Object value) {
        return OptionText.text(value);
    }

    static boolean bool(Object value) {
        return OptionText.bool(value);
    }

    static int integer(Object value) {
        return OptionText.integer(value);
    }

    static Duration duration(Object value) {
        return OptionText.duration(value);
    }

    static int intBytes(Object value) {
        return OptionText.intBytes(value);
    }

    static long longBytes(Object value) {
        return OptionText.longBytes(value);
    }

    static String[] list(Object value) {
        return Arrays.stream(value.toString().split(","))
                .map(Values::strip)
                .filter(item -> !item.isEmpty())
                .toArray(String[]::new);
    }

    /** Never normalizes: only the file system knows where {@code link/..} leads. */
    static Path path(Object value) {
        if (value instanceof Path path) {
            return path;
        }
        String text = text(value);
        if (text.contains("-----BEGIN") || text.startsWith("LS0tLS1CRUdJT")) { // PEM in Base64
            throw new IllegalArgumentException("expected the path of a file, not its contents");
        }
        text = Locations.toPlainPath(text);
        if (text.chars().anyMatch(Character::isISOControl)) {
            throw new IllegalArgumentException(
                    "the path has a control character; in a properties file, write \\ as \\\\ or /");
        }
        // Taken literally, these would start the host on a new, empty directory.
        if (SHELL_SYNTAX.matcher(text).find()) {
            throw new IllegalArgumentException(
                    "quotes, ~, ${...} and trailing comments are not interpreted; give a plain path");
        }
        return Path.of(text);
    }

    static InetSocketAddress address(Object value) {
        Matcher parts = ADDRESS.matcher(text(value));
        if (!parts.matches()) {
            throw new IllegalArgumentException(
                    "expected host:port, such as 0.0.0.0:7100 or [::]:7100");
        }
        InetSocketAddress address =
                new InetSocketAddress(parts.group(1), Integer.parseInt(parts.group(2)));
        if (address.isUnresolved()) {
            throw new IllegalArgumentException("cannot resolve " + address.getHostString());
        }
        return address;
    }
}
