package dev.lockstep.raft.rocksdb;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.spi.DescribedFormat;
import dev.lockstep.raft.spi.FormatChange;
import java.util.List;
import java.util.stream.Stream;

/** A described codec that reads only the listed words, like one for an enum. */
final class Words implements Codec<String>, DescribedFormat {
    private final List<String> known;
    int decoded;

    Words(String... known) {
        this.known = List.of(known);
    }

    Table<String, String> table() {
        return Table.of("plans", Table.STRING, this);
    }

    @Override
    public Payload encode(String value) {
        return Payload.of(value);
    }

    @Override
    public String decode(Payload payload) {
        decoded++;
        if (!known.contains(payload.asString())) {
            throw new IllegalArgumentException("unknown word " + payload.asString());
        }
        return payload.asString();
    }

    @Override
    public String formatDescription() {
        return String.join(",", known);
    }

    @Override
    public List<FormatChange> formatChangesSince(String description) {
        return Stream.of(description.split(","))
                .filter(word -> !known.contains(word))
                .map(word -> new FormatChange(word + " was removed", false))
                .toList();
    }
}
