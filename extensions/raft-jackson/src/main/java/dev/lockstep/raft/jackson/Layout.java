package dev.lockstep.raft.jackson;

import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One place in the state's types, as a {@link Capture} sees it: its parts, and whether a value
 * there can change. Layouts are thread-safe once built.
 */
final class Layout {
    /** The names are part of {@link StateDigest#scheme}. */
    enum Kind {
        /** An immutable value without parts. */
        SCALAR,
        /** A {@code byte[]}. */
        COPIED,
        RECORD,
        SEALED,
        OPTIONAL,
        SEQUENCE,
        SET,
        MAP
    }

    final Shape shape;
    final Kind kind;

    /** Numbers the layouts of one state from 0. */
    final int id;

    /** The components, the subtypes, the content, the elements, or the keys and the values. */
    Layout[] parts = {};

    /** The stored names of the components or subtypes. */
    String[] names = {};

    RecordShape.Component[] components = {};

    /** Whether a value can be, or contain, something that changes. */
    boolean mutable;

    /**
     * Whether this collection is a component of a Java record, whose type does not tell if it
     * changes.
     */
    boolean isComponent;

    /** Whether a value can be, or contain, an array. */
    boolean holdsArrays;

    private final IdentityHashMap<Class<?>, Integer> subtypes = new IdentityHashMap<>();

    private Layout(Shape shape, int id) {
        this.shape = shape;
        this.id = id;
        this.kind = kindOf(shape);
        this.holdsArrays = kind == Kind.COPIED;
        this.mutable = holdsArrays || isCollection();
    }

    /** Returns all layouts of a state by {@link #id}. The first is that of the state itself. */
    static List<Layout> allOf(Shape state) {
        List<Layout> all = new ArrayList<>();
        build(state, all, new IdentityHashMap<>());
        // Types can be recursive, so one pass is not enough.
        for (boolean changed = true; changed; ) {
            changed = false;
            for (Layout layout : all) {
                for (Layout part : layout.parts) {
                    if ((part.mutable && !layout.mutable)
                            || (part.holdsArrays && !layout.holdsArrays)) {
                        layout.mutable = true;
                        layout.holdsArrays |= part.holdsArrays;
                        changed = true;
                    }
                }
            }
        }
        return all;
    }

    private static Kind kindOf(Shape shape) {
        return switch (shape) {
            case ScalarShape<?> scalar -> scalar.type().isArray() ? Kind.COPIED : Kind.SCALAR;
            case RecordShape _ -> Kind.RECORD;
            case SealedShape _ -> Kind.SEALED;
            case OptionalShape _ -> Kind.OPTIONAL;
            case SequenceShape _ -> Kind.SEQUENCE;
            case KeyedShape keyed -> keyed.values() == null ? Kind.SET : Kind.MAP;
        };
    }

    private static Layout build(Shape shape, List<Layout> all, Map<Shape, Layout> named) {
        Layout layout = named.get(shape);
        if (layout != null) {
            return layout;
        }
        layout = new Layout(shape, all.size());
        all.add(layout);
        List<Shape> parts = new ArrayList<>();
        List<String> names = new ArrayList<>();
        switch (shape) {
            case RecordShape record -> {
                named.put(shape, layout);
                layout.components = record.components().toArray(RecordShape.Component[]::new);
                for (RecordShape.Component component : layout.components) {
                    parts.add(component.shape());
                    names.add(component.name());
                }
            }
            case SealedShape sealed -> {
                named.put(shape, layout);
                for (Map.Entry<Class<?>, SealedShape.Subtype> subtype :
                        sealed.subtypes().entrySet()) {
                    layout.subtypes.put(subtype.getKey(), parts.size());
                    parts.add(subtype.getValue().shape());
                    names.add(subtype.getValue().name());
                }
            }
            case OptionalShape optional -> parts.add(optional.content());
            case SequenceShape sequence -> parts.add(sequence.elements());
            case KeyedShape keyed -> {
                parts.add(keyed.keys());
                if (keyed.values() != null) {
                    parts.add(keyed.values());
                }
            }
            case ScalarShape<?> _ -> {}
        }
        layout.names = names.toArray(String[]::new);
        layout.parts = new Layout[parts.size()];
        for (int i = 0; i < parts.size(); i++) {
            layout.parts[i] = build(parts.get(i), all, named);
            layout.parts[i].isComponent =
                    layout.kind == Kind.OPTIONAL
                            || (shape instanceof RecordShape record
                                    && !KotlinClasses.isKotlin(record.type()));
        }
        return layout;
    }

    boolean isCollection() {
        return kind == Kind.SEQUENCE || isKeyed();
    }

    boolean isKeyed() {
        return kind == Kind.SET || kind == Kind.MAP;
    }

    /** Returns the index of the part that describes a value of this sealed interface. */
    int subtypeOf(Object value) {
        Class<?> type = value instanceof Enum<?> e ? e.getDeclaringClass() : value.getClass();
        return Objects.requireNonNull(subtypes.get(type), "a value is not of its declared type");
    }

    /** Returns the layout of a value: that of its subtype if this is a sealed interface. */
    Layout of(@Nullable Object value) {
        return kind == Kind.SEALED && value != null ? parts[subtypeOf(value)] : this;
    }
}
