package dev.lockstep.raft.runtime.capability;

import java.util.HexFormat;

/** Joins a schema's description and its code hash into the string that identifies a release. */
final class SchemaId {
    private static final String MARK = "\0code=";
    private static final int SUFFIX_CHARS = MARK.length() + 16;

    private SchemaId() {}

    static String of(String description, long codeHash) {
        return codeHash == 0
                ? description
                : description + MARK + HexFormat.of().toHexDigits(codeHash);
    }

    static boolean hasCodeHash(String id) {
        return id.startsWith(MARK, id.length() - SUFFIX_CHARS);
    }

    static String description(String id) {
        return hasCodeHash(id) ? id.substring(0, id.length() - SUFFIX_CHARS) : id;
    }
}
