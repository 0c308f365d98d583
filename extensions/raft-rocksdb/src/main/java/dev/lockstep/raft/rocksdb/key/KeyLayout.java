package dev.lockstep.raft.rocksdb.key;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The scalars of a composite key, in stored order. Stores and recordings hold its description: a
 * header, and for each scalar a line with its path, its type and any enum constants.
 */
public record KeyLayout(List<Field> fields) {
    private static final String HEADER = "composite key 1\n";

    public record Field(String path, String type, List<String> constants) {
        boolean reads(Field earlier) {
            int width = KeyScalar.INTEGERS.indexOf(earlier.type);
            return type.equals(earlier.type)
                    || (width >= 0 && width < KeyScalar.INTEGERS.indexOf(type));
        }
    }

    public String describe() {
        StringBuilder text = new StringBuilder(HEADER);
        for (Field field : fields) {
            text.append(field.path).append(' ').append(field.type);
            field.constants.forEach(constant -> text.append(' ').append(constant));
            text.append('\n');
        }
        return text.toString();
    }

    /** Returns null for the description of another kind of codec. */
    public static @Nullable KeyLayout parse(String description) {
        if (!description.startsWith(HEADER)) {
            return null;
        }
        return new KeyLayout(
                description
                        .lines()
                        .skip(1)
                        .map(line -> List.of(line.split(" ", -1)))
                        .map(w -> new Field(w.get(0), w.get(1), w.subList(2, w.size())))
                        .toList());
    }

    /** Returns all changes that keep this layout from reading earlier keys unchanged. */
    public List<String> changesSince(KeyLayout earlier) {
        if (fields.size() != earlier.fields.size()) {
            return List.of("the components changed from " + earlier + " to " + this);
        }
        List<String> changes = new ArrayList<>(movesSince(earlier));
        for (int i = 0; i < fields.size(); i++) {
            Field was = earlier.fields.get(i);
            Field now = fields.get(i);
            if (!now.reads(was)) {
                changes.add("'" + now.path + "' is stored as " + was.type + ", not " + now.type);
            } else if (now.constants.size() < was.constants.size()) {
                changes.add("'" + now.path + "' lost some of the constants " + was.constants);
            }
        }
        return changes;
    }

    /** Returns the changes after which an earlier key may decode, but to another meaning. */
    public List<String> movesSince(KeyLayout earlier) {
        if (fields.size() != earlier.fields.size()) {
            return List.of();
        }
        List<String> moves = new ArrayList<>();
        Map<String, Integer> before = earlier.positions();
        if (positions().entrySet().stream()
                .anyMatch(
                        e -> !e.getValue().equals(before.getOrDefault(e.getKey(), e.getValue())))) {
            moves.add("the components were reordered from " + earlier + " to " + this);
        }
        for (int i = 0; i < fields.size(); i++) {
            List<String> was = earlier.fields.get(i).constants;
            List<String> now = fields.get(i).constants;
            if (was.stream().anyMatch(c -> now.contains(c) && now.indexOf(c) != was.indexOf(c))) {
                moves.add(
                        "the constants of '%s' moved from %s to %s"
                                .formatted(fields.get(i).path, was, now));
            }
        }
        return moves;
    }

    /**
     * Returns where each component starts, at any depth. A component is identified by its name and
     * the place of its record, so that renaming that record's component hides no move within it.
     */
    private Map<String, Integer> positions() {
        Map<String, Integer> positions = new HashMap<>();
        for (int i = 0; i < fields.size(); i++) {
            int position = i;
            int parent = 0;
            String[] names = fields.get(i).path.split("\\.", -1);
            for (int depth = 0; depth < names.length; depth++) {
                String component = depth + " " + parent + " " + names[depth];
                parent = positions.computeIfAbsent(component, unused -> position);
            }
        }
        return positions;
    }

    @Override
    public String toString() {
        return fields.stream()
                .map(field -> field.type + " " + field.path)
                .collect(Collectors.joining(", ", "(", ")"));
    }
}
