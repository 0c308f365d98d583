package dev.lockstep.raft.rocksdb;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codec;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Encodes text as UTF-8, in which an unpaired surrogate becomes a question mark. Stored rows and
 * hosts of other releases depend on those bytes, and an exception would halt every replica, so it
 * only warns.
 */
final class TextCodec implements Codec<String> {
    private static final Logger LOG = LoggerFactory.getLogger(RocksStateMachine.class);

    private volatile boolean hasWarned;

    @Override
    public Payload encode(String text) {
        if (!hasWarned && hasUnpairedSurrogate(text)) {
            hasWarned = true;
            LOG.warn(
                    "Table.STRING stores an unpaired surrogate as '?', so different"
                            + " keys can name the same row. Refuse such text in validateProposed,"
                            + " or use Table.keyOf, which keeps it");
        }
        return Payload.of(text);
    }

    static boolean hasUnpairedSurrogate(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (Character.isSurrogate(text.charAt(i))) {
                return text.codePoints().anyMatch(c -> Character.getType(c) == Character.SURROGATE);
            }
        }
        return false;
    }

    @Override
    public String decode(Payload bytes) {
        return bytes.asString();
    }
}
