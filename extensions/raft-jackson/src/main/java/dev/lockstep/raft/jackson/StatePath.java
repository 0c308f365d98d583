package dev.lockstep.raft.jackson;

import org.jspecify.annotations.Nullable;

/** Names a slot of a {@link Capture} as the application would: {@code State.free["show"]}. */
final class StatePath {
    private static final int MAX_LENGTH = 200;

    /** A longer key may be a token or other secret, so only its start is shown. */
    private static final int MAX_KEY_LENGTH = 15;

    private static final int SHORTENED_KEY_LENGTH = 4;

    private StatePath() {}

    /** The failure to store a value, with its path. */
    static final class Failure extends IllegalArgumentException {
        private static final long serialVersionUID = 1;

        private Failure(String message, RuntimeException cause) {
            super(message, cause);
        }
    }

    static Failure failure(Capture capture, int slot, RuntimeException cause) {
        if (cause instanceof Failure located) {
            return located;
        }
        String reason = cause instanceof IllegalArgumentException ? cause.getMessage() : "" + cause;
        return new Failure("cannot store " + of(capture, slot) + ": " + reason, cause);
    }

    /** Returns the path to a slot. The capture may be incomplete after that slot. */
    static String of(Capture capture, int target) {
        Object state = capture.size() == 0 ? null : capture.value(0);
        StringBuilder path =
                new StringBuilder(state == null ? "state" : state.getClass().getSimpleName());
        Layout layout = capture.root;
        for (int slot = 0; slot < target && path.length() <= MAX_LENGTH; ) {
            layout = layout.of(capture.value(slot));
            int child = Capture.firstItem(layout, slot);
            if (child > target || layout.kind == Layout.Kind.COPIED) {
                break;
            }
            int index = 0;
            int previous = child;
            for (; capture.next(child) <= target; index++) {
                previous = child;
                child = capture.next(child);
            }
            int part = index % layout.parts.length;
            switch (layout.kind) {
                case RECORD -> {
                    part = mutableComponent(layout, index);
                    path.append('.').append(layout.components[part].field().getName());
                }
                case SEQUENCE -> path.append('[').append(index).append(']');
                case SET, MAP -> {
                    Object key = capture.value(part == 0 ? child : previous);
                    path.append(layout.kind == Layout.Kind.MAP && part == 0 ? ".keySet()[" : "[");
                    path.append(describe(layout.parts[0], key)).append(']');
                }
                default -> {}
            }
            layout = layout.parts[part];
            slot = child;
        }
        return path.length() > MAX_LENGTH ? path.substring(0, MAX_LENGTH) + "..." : path.toString();
    }

    private static int mutableComponent(Layout record, int index) {
        for (int part = 0, seen = 0; ; part++) {
            if (record.parts[part].mutable && seen++ == index) {
                return part;
            }
        }
    }

    /** Never calls the application's toString, which could print anything. */
    private static String describe(Layout keys, @Nullable Object key) {
        if (key == null) {
            return "null";
        }
        if (key instanceof Enum<?> constant) {
            return constant.name();
        }
        if (keys.kind != Layout.Kind.SCALAR) {
            return Structure.isRecordLike(key.getClass())
                    ? key.getClass().getSimpleName() + "(...)"
                    : "...";
        }
        String text = ((ScalarShape<?>) keys.shape).text(key);
        if (text.length() > MAX_KEY_LENGTH) {
            text = text.substring(0, SHORTENED_KEY_LENGTH) + "...";
        }
        text = text.replaceAll("[\\p{C}\\p{Zl}\\p{Zp}]", "?");
        return key instanceof Number || key instanceof Boolean ? text : '"' + text + '"';
    }
}
