package dev.lockstep.raft.jackson;

import dev.lockstep.raft.jackson.Outline.Member;
import dev.lockstep.raft.jackson.Outline.Node;
import dev.lockstep.raft.jackson.RecordShape.Component;
import dev.lockstep.raft.spi.FormatChange;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Finds the data that an earlier release could write and the current shapes do not read alike. */
final class FormatChanges {
    /** Each of these reads the text of those before it. */
    private static final List<List<String>> WIDENINGS =
            List.of(
                    List.of("Byte", "Short", "Integer", "Long", "BigInteger", "BigDecimal"),
                    List.of("Byte", "Short", "Integer", "Double", "BigDecimal"),
                    List.of("Byte", "Short", "Float", "Double", "BigDecimal"),
                    List.of("OffsetDateTime", "ZonedDateTime"),
                    List.of("ZoneOffset", "ZoneId"));

    private static final Set<String> NOT_STRINGS =
            Set.of(
                    "Boolean",
                    "Byte",
                    "Short",
                    "Integer",
                    "Long",
                    "BigInteger",
                    "BigDecimal",
                    "Float",
                    "Double",
                    Outline.RECORD,
                    Outline.SEALED,
                    Outline.LIST,
                    Outline.SET,
                    Outline.MAP);

    private final Outline earlier;
    private final Set<Map.Entry<Integer, Shape>> compared = new HashSet<>();
    private final List<FormatChange> changes = new ArrayList<>();

    private FormatChanges(Outline earlier) {
        this.earlier = earlier;
    }

    /** Compares the documents that both releases describe. */
    static List<FormatChange> since(String description, Map<String, Shape> documents) {
        FormatChanges found = new FormatChanges(Outline.parse(description));
        found.earlier
                .roots()
                .forEach(
                        (name, node) -> {
                            Shape shape = documents.get(name);
                            if (shape != null) {
                                found.compare(node, shape, "the " + name);
                            }
                        });
        return found.changes;
    }

    private void compare(int position, Shape shape, String place) {
        Node node = earlier.nodes().get(position);
        String kind = Outline.kindOf(shape);
        if (!node.kind().equals(kind)) {
            if (!reads(kind, node.kind())) {
                add(
                        ("%s changed from %s to %s, which cannot read all earlier"
                                        + " values. Keep the type, and add a component instead")
                                .formatted(place, node.kind(), kind),
                        false);
            }
        } else if (compared.add(Map.entry(position, shape))) {
            compareMembers(node, shape, place);
        }
    }

    private static boolean reads(String kind, String earlierKind) {
        if (kind.equals("String") || kind.equals(Outline.VALUE_TYPE)) {
            return !NOT_STRINGS.contains(earlierKind);
        }
        return WIDENINGS.stream()
                .anyMatch(
                        chain ->
                                chain.contains(earlierKind)
                                        && chain.indexOf(earlierKind) < chain.indexOf(kind));
    }

    private void compareMembers(Node node, Shape shape, String place) {
        if (shape instanceof RecordShape record) {
            compareComponents(node, record);
            return;
        }
        for (int i = 0; i < node.members().size(); i++) {
            Member member = node.members().get(i);
            if (shape instanceof SealedShape sealed) {
                Shape subtype = sealed.names().find(member.name());
                if (subtype == null) {
                    addRemoved("type", member, place);
                } else {
                    compare(
                            member.node(),
                            subtype,
                            "the type \"" + member.name() + "\" in " + place);
                }
            } else if (shape instanceof ScalarShape<?> constants) {
                if (constants.parseOrNull(member.name()) == null) {
                    addRemoved("constant", member, constants.type().getName());
                }
            } else {
                compare(member.node(), Outline.contentOf(shape).get(i), "the content of " + place);
            }
        }
    }

    private void compareComponents(Node node, RecordShape record) {
        List<Component> added = new ArrayList<>(record.components());
        for (Member member : node.members()) {
            Integer position = record.names().find(member.name());
            if (position == null) {
                addRemoved("component", member, record.type().getName());
                continue;
            }
            Component component = record.components().get(position);
            added.remove(component);
            String omitted = OmittedValues.of(record, component);
            if (OmittedValues.canBeOmitted(member.omitted()) && !member.omitted().equals(omitted)) {
                add(
                        ("%s was not stored when it was %s, and an omitted value"
                                        + " is now %s. Keep the component as it was, and add"
                                        + " another instead")
                                .formatted(placeOf(record, component), member.omitted(), omitted),
                        true);
            }
            if (member.omitted().startsWith(OmittedValues.DEFAULT)
                    && !omitted.equals(member.omitted())
                    && !omitted.equals(OmittedValues.REQUIRED)) {
                add(
                        ("data without %s was read as %s, and is now read as %s. Keep the default, and"
                                        + " pass the new value where you create the object")
                                .formatted(placeOf(record, component), member.omitted(), omitted),
                        true);
            }
            compare(member.node(), Outline.stored(component.shape()), placeOf(record, component));
        }
        for (Component component : added) {
            String omitted = OmittedValues.of(record, component);
            if (omitted.equals(OmittedValues.REQUIRED) || omitted.equals(OmittedValues.REFUSED)) {
                add(
                        "%s is missing from earlier data, and an omitted value is %s. Declare it as %s"
                                .formatted(
                                        placeOf(record, component),
                                        omitted,
                                        Absence.optionalIn(record.type())),
                        true);
            } else if (component.absence().allowsNull()
                    && !component.nullable()
                    && component.absence().meaning() == Absence.Meaning.EMPTY) {
                add(
                        ("%s is missing from earlier data, where it would read as empty, and the earlier"
                                        + " release would drop its null. Declare it without the question mark")
                                .formatted(placeOf(record, component)),
                        true);
            }
        }
    }

    private static String placeOf(RecordShape record, Component component) {
        return record.type().getName() + "." + component.field().getName();
    }

    private void addRemoved(String kind, Member member, String owner) {
        add(
                ("%s no longer has the %s \"%s\", which earlier data can contain."
                                + " Declare it again under that stored name%s")
                        .formatted(
                                owner,
                                kind,
                                member.name(),
                                kind.equals("component") ? ", or as a @Retired constant" : ""),
                false);
    }

    private void add(String message, boolean affectsOmittedValues) {
        changes.add(new FormatChange(message, affectsOmittedValues));
    }
}
