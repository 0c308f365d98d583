package dev.lockstep.raft.runtime.capability;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.Inflater;
import java.util.zip.InflaterInputStream;

/**
 * The command schemas that a host advertises for its groups.
 *
 * <pre>
 *   text    entry *(";" entry)
 *   entry   schema ":" ("*" / key *("," key))
 *   schema  in unpadded URL-safe Base64: the description in UTF-8 and zlib, then the rest of the
 *           {@link SchemaId}
 *   key     a group's key, unsigned and in base 36
 * </pre>
 *
 * <p>A default stands for all unlisted groups. A command must then pass one of the defaults that
 * are related to the group's local schema.
 *
 * <p>A group that is listed more than once is <em>on trial</em>: its replica has not passed its
 * opening comparison, and a command must pass one of the schemas. The last is one that the replica
 * has served with, and the only one that 0.11 reads. An empty one says that the replica is new.
 *
 * @param listed the schema IDs by group key; an empty one means that the group has no schema
 * @param defaults the schema IDs marked "*", which have too many groups to list
 */
record AdvertisedSchemas(Map<Long, List<String>> listed, List<String> defaults) {
    private static final int MAX_DESCRIPTION_BYTES = 1 << 20;

    /** Reads the text, skipping entries of any other format. */
    static AdvertisedSchemas parse(String text) {
        Map<Long, List<String>> listed = new TreeMap<>();
        List<String> defaults = new ArrayList<>();
        for (String entry : text.split(";", -1)) {
            int colon = entry.indexOf(':');
            try {
                String description = decompress(entry.substring(0, Math.max(colon, 0)));
                for (String key : entry.substring(colon + 1).split(",", -1)) {
                    if (key.equals("*")) {
                        defaults.remove(description);
                        defaults.add(description);
                    } else {
                        long group = Long.parseUnsignedLong(key, Character.MAX_RADIX);
                        List<String> ids = listed.computeIfAbsent(group, _ -> new ArrayList<>(1));
                        ids.remove(description);
                        ids.add(description);
                    }
                }
            } catch (IOException | IllegalArgumentException ignored) {
                // A later version may write it. Its groups count as having no schema.
            }
        }
        return new AdvertisedSchemas(listed, defaults);
    }

    /** Returns the schema IDs of which one is that of a group, or none if it has no schema. */
    List<String> candidates(long group, Predicate<String> isRelated) {
        List<String> ids = listed.get(group);
        return (ids == null ? defaults : ids)
                .stream()
                        .filter(id -> !id.isEmpty() && (ids != null || isRelated.test(id)))
                        .toList();
    }

    /** Returns whether the host's replica of a group is new, and has yet to pass. */
    boolean isNew(long group) {
        return listed.getOrDefault(group, defaults).contains("");
    }

    /** Returns the entry of a compressed description. Without groups, it is a default. */
    static String entry(String compressed, Collection<Long> groups) {
        String keys =
                groups.stream()
                        .map(key -> Long.toUnsignedString(key, Character.MAX_RADIX))
                        .collect(Collectors.joining(","));
        return compressed + ":" + (keys.isEmpty() ? "*" : keys);
    }

    static String compress(String id) {
        String description = SchemaId.description(id);
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (OutputStream out = new DeflaterOutputStream(bytes)) {
            out.write(description.getBytes(UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        bytes.writeBytes(id.substring(description.length()).getBytes(UTF_8));
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes.toByteArray());
    }

    private static String decompress(String text) throws IOException {
        byte[] compressed = Base64.getUrlDecoder().decode(text);
        Inflater inflater = new Inflater();
        try (InputStream in =
                new InflaterInputStream(new ByteArrayInputStream(compressed), inflater)) {
            byte[] bytes = in.readNBytes(MAX_DESCRIPTION_BYTES);
            if (in.read() >= 0) {
                throw new IOException("the description is too long");
            }
            int end = (int) inflater.getBytesRead();
            return new String(bytes, UTF_8)
                    + new String(compressed, end, compressed.length - end, UTF_8);
        } finally {
            inflater.end();
        }
    }
}
