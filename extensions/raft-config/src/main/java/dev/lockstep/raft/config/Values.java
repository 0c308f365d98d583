package dev.lockstep.raft.config;

import dev.lockstep.raft.runtime.options.OptionText;
import dev.lockstep.raft.runtime.options.TextFile;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Parses values. Messages do not repeat the input, which could be a misplaced secret. */
final class Values {
    private static final Pattern ADDRESS = Pattern.compile("(\\[[^\\]]+]|[\\w.-]+):(\\d{1,5})");
    private static final Logger LOG = LoggerFactory.getLogger(Values.class);

    private Values() {}

    static String strip(String value) {
        return OptionText.strip(value);
    }

    static String text(Object value) {
        return OptionText.text(value);
    }

    /** Reads a name or an address. */
    static String name(Object value) {
        String text = text(value);
        String syntax = ForeignSyntax.inName(text).orElse(null);
        if (syntax != null) {
            throw new IllegalArgumentException(
                    "the value has " + syntax + ", which is not interpreted; remove it");
        }
        return text;
    }

    /** Reads a secret that admits callers, and so must not be the text of a template. */
    static String secret(String text, String origin) {
        return password(
                TextFile.requireExpanded(
                        TextFile.withoutByteOrderMark(text), "the secret in " + origin),
                origin);
    }

    /** Only warns, because a password may have any character, and a wrong one opens no store. */
    static String password(String text, String origin) {
        String secret = TextFile.withoutByteOrderMark(text);
        ForeignSyntax.inSecret(secret)
                .ifPresent(
                        syntax ->
                                LOG.warn(
                                        "The secret in {} has {}. Nothing is"
                                                + " interpreted: the whole value is the secret."
                                                + " Correct it if that is not intended.",
                                        origin,
                                        syntax));
        return secret;
    }

    static String token(Object value, String key) {
        return text(secret(text(requireSecret(value)), key));
    }

    static Path secretPath(Object value) {
        return path(requireSecret(value));
    }

    private static Object requireSecret(Object value) {
        if (strip(value.toString()).isBlank()) {
            throw new IllegalArgumentException(
                    "the value is empty, perhaps because a variable is not set. Give it a value, or"
                            + " remove the key from every source");
        }
        return value;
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
                .map(Values::name)
                .toArray(String[]::new);
    }

    static Path path(Object value) {
        return Locations.path(value, Path.of(""));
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
