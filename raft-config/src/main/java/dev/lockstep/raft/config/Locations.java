package dev.lockstep.raft.config;

import java.io.File;
import java.io.IOException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads paths that are written as {@code file:} locations, and rejects other URLs. */
final class Locations {
    private static final Logger LOG = LoggerFactory.getLogger(Locations.class);
    private static final Pattern FILE = Pattern.compile("(?i)file:(?://([^/]*))?(.*)");
    private static final Pattern OTHER_URL =
            Pattern.compile("(?i)(classpath\\*?|optional|configtree|jar):|[a-z][a-z\\d+.-]+:/");

    /** Every data directory has this file from its first start. */
    private static final String IDENTITY = "identity";

    private Locations() {}

    /** Returns the plain path that a location names. A plain path is returned unchanged. */
    static String toPlainPath(String text) {
        Matcher file = FILE.matcher(text);
        if (!file.matches()) {
            if (OTHER_URL.matcher(text).lookingAt()) {
                throw new IllegalArgumentException(
                        "only the file system can be used; give a plain path or a file: location");
            }
            return text;
        }
        String host = file.group(1);
        if (host != null && !host.isEmpty() && !host.equalsIgnoreCase("localhost")) {
            throw new IllegalArgumentException(
                    "file:// is followed by a host name; write file:/absolute or file:relative");
        }
        String path = decode(file.group(2));
        if (path.isBlank()) {
            throw new IllegalArgumentException("the file: location has no path");
        }
        boolean slashBeforeDrive = File.separatorChar == '\\' && path.matches("/[A-Za-z]:.*");
        return slashBeforeDrive ? path.substring(1) : path;
    }

    private static String decode(String path) {
        try {
            return URLDecoder.decode(path.replace("+", "%2B"), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("in a file: location, write % as %25", e);
        }
    }

    /**
     * Reads the data directory. Earlier releases took a location for a relative path, such as
     * {@code ./file:/var/data}. Data that is there stays in use, because a host that started empty
     * would forget its votes and its log.
     */
    static Path dataDirectory(Object value, Path workingDirectory) {
        String text = Values.text(value);
        boolean isLocation = FILE.matcher(text).matches() || OTHER_URL.matcher(text).lookingAt();
        if (value instanceof Path || !isLocation || !holdsData(workingDirectory, text)) {
            return Values.path(value);
        }
        Path literal = workingDirectory.resolve(text);
        if (namesOtherData(text, literal, workingDirectory)) {
            throw new IllegalArgumentException(
                    "both this location and "
                            + literal.toAbsolutePath()
                            + ", which an earlier release took it for, hold data. Nothing was"
                            + " changed. Give the plain path of the one that is current");
        }
        LOG.warn(
                "storage.directory is a URL, which an earlier release took for the path {}. The"
                        + " data is there and stays in use. To correct this, stop the host and move"
                        + " the data to the intended directory.",
                literal.toAbsolutePath());
        return literal;
    }

    private static boolean namesOtherData(String text, Path literal, Path workingDirectory) {
        try {
            Path intended = workingDirectory.resolve(toPlainPath(text)).resolve(IDENTITY);
            return Files.exists(intended) && !Files.isSameFile(intended, literal.resolve(IDENTITY));
        } catch (IllegalArgumentException namesNoDirectory) {
            return false;
        } catch (IOException e) {
            throw new IllegalArgumentException("cannot inspect the directory: " + e, e);
        }
    }

    private static boolean holdsData(Path workingDirectory, String directory) {
        try {
            return Files.exists(workingDirectory.resolve(directory).resolve(IDENTITY));
        } catch (InvalidPathException e) { // Windows allows no colon in a name
            return false;
        }
    }
}
