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

/** Reads plain paths and {@code file:} locations, and refuses what only resembles a path. */
final class Locations {
    private static final Logger LOG = LoggerFactory.getLogger(Locations.class);
    private static final Pattern FILE = Pattern.compile("(?i)file:(?://([^/]*+))?(.*)");
    private static final Pattern OTHER_URL =
            Pattern.compile("(?i)(classpath\\*?|optional|configtree|jar):|[a-z][a-z\\d+.-]+:/");

    /** Every data directory has this file from its first start. */
    private static final String IDENTITY = "identity";

    private Locations() {}

    /** Never normalizes: only the file system knows where {@code link/..} leads. */
    static Path path(Object value, Path workingDirectory) {
        if (value instanceof Path path) {
            return path;
        }
        String text = Values.text(value);
        if (text.contains("-----BEGIN") || text.startsWith("LS0tLS1CRUdJT")) { // PEM in Base64
            throw new IllegalArgumentException("expected the path of a file, not its contents");
        }
        text = toPlainPath(text);
        if (text.chars().anyMatch(Character::isISOControl)) {
            throw new IllegalArgumentException(
                    "the path has a control character; in a properties file, write \\ as \\\\ or /");
        }
        String syntax = ForeignSyntax.inName(text).orElse(null);
        if (syntax == null) {
            return Path.of(text);
        }
        // Taken literally, the text would start the host on a new, empty directory.
        if (!existsLiterally(text, workingDirectory)) {
            throw new IllegalArgumentException(
                    "the path has "
                            + syntax
                            + ", which is not interpreted; give a plain path. If the name is meant"
                            + " literally, create the directory or file first");
        }
        LOG.warn(
                "The path {} has {}, which is not interpreted. That name exists and stays in use."
                        + " If it is not intended, stop the host, move the files and correct the"
                        + " setting.",
                workingDirectory.resolve(text).toAbsolutePath(),
                syntax);
        return Path.of(text);
    }

    /** Also true for an absolute path whose unusual names are all those of existing parents. */
    private static boolean existsLiterally(String text, Path workingDirectory) {
        Path path;
        try {
            path = Path.of(text);
        } catch (InvalidPathException e) {
            return false;
        }
        if (Files.exists(workingDirectory.resolve(path))) {
            return true;
        }
        Path parent = path.isAbsolute() ? path.getParent() : null;
        while (parent != null && !Files.exists(parent)) {
            parent = parent.getParent();
        }
        return parent != null
                && ForeignSyntax.inName(parent.toString()).isPresent()
                && ForeignSyntax.inName(parent.relativize(path).toString()).isEmpty();
    }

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
     * Reads the data directory. Earlier releases took some values literally, such as a location
     * ({@code ./file:/var/data}) or a name with a line end. Data that is there stays in use,
     * because a host that started empty would forget its votes and its log.
     */
    static Path dataDirectory(Object value, Path workingDirectory) {
        String written = value.toString();
        String text = holdsData(workingDirectory, written) ? written : Values.strip(written);
        boolean isPlain =
                !FILE.matcher(text).matches()
                        && !OTHER_URL.matcher(text).lookingAt()
                        && !text.isEmpty()
                        && text.equals(Values.strip(text))
                        && text.chars().noneMatch(Character::isISOControl);
        if (value instanceof Path || isPlain || !holdsData(workingDirectory, text)) {
            return path(value, workingDirectory);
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
                "storage.directory is no plain path, and an earlier release took it for {}. The"
                        + " data is there and stays in use. To correct this, stop the host and move"
                        + " the data to the intended directory.",
                literal.toAbsolutePath());
        return literal;
    }

    private static boolean namesOtherData(String text, Path literal, Path workingDirectory) {
        try {
            Path intended =
                    workingDirectory.resolve(toPlainPath(Values.text(text))).resolve(IDENTITY);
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
