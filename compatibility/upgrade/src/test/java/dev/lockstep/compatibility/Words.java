package dev.lockstep.compatibility;

import static java.util.stream.Collectors.joining;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.rocksdb.ReadView;
import dev.lockstep.raft.rocksdb.RocksStateMachine;
import dev.lockstep.raft.rocksdb.Row;
import dev.lockstep.raft.rocksdb.Table;
import dev.lockstep.raft.rocksdb.Transaction;
import java.nio.file.Path;
import java.util.List;

/**
 * A list of words in RocksDB. A command adds a word, and every call responds with the list. It may
 * use only the API of release 0.7.
 */
final class Words extends RocksStateMachine<String, String, String> {
    /** The word that a strict release cannot decode. */
    static final String OBSOLETE = "obsolete";

    /** Has one format in both releases, so only the store's row evidence shows the change. */
    private record WordCodec(boolean isStrict) implements Codec<String> {
        @Override
        public Payload encode(String word) {
            return Payload.of(word);
        }

        @Override
        public String decode(Payload stored) {
            String word = stored.asString();
            if (isStrict && word.equals(OBSOLETE)) {
                throw new IllegalArgumentException("this release rejects the word " + word);
            }
            return word;
        }
    }

    private final Table<Long, String> words;

    Words(Path directory, boolean isStrict) {
        super(Rows.CODECS, directory);
        words = Table.of("words", Table.LONG, new WordCodec(isStrict));
    }

    @Override
    protected List<Table<?, ?>> declaredTables() {
        return List.of(words);
    }

    @Override
    protected String apply(String word, Transaction tx) {
        tx.put(words, tx.scan(words).count(), word);
        return read("", tx);
    }

    @Override
    protected String read(String query, ReadView view) {
        return view.scan(words).map(Row::value).collect(joining(","));
    }
}
