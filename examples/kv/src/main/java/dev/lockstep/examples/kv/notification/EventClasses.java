package dev.lockstep.examples.kv.notification;

/**
 * A value of {@code notify-keyspace-events}.
 *
 * @param bits one bit for each letter; stored in the log and in snapshots
 */
public record EventClasses(int bits) {
    public static final String SETTING = "notify-keyspace-events";
    public static final EventClasses NONE = new EventClasses(0);

    /** The classes that the letter A abbreviates. */
    private static final String ALL = "g$lshzxetd";

    private static final String LETTERS = ALL + "nKE";

    /**
     * Parses Redis's letters.
     *
     * @throws IllegalArgumentException if a letter is unknown or unsupported
     */
    public static EventClasses parse(String text) {
        int bits = 0;
        for (char letter : text.replace("A", ALL).toCharArray()) {
            if (letter == 'm') {
                throw new IllegalArgumentException(
                        "Key miss events are not supported, because reads bypass the log. Remove 'm'.");
            }
            if (LETTERS.indexOf(letter) < 0) {
                throw new IllegalArgumentException(
                        "Invalid event class character. Use 'A" + LETTERS + "'.");
            }
            bits |= 1 << LETTERS.indexOf(letter);
        }
        return new EventClasses(bits);
    }

    boolean has(char letter) {
        return (bits & (1 << LETTERS.indexOf(letter))) != 0;
    }

    boolean includes(String event) {
        return bits != 0 && has(classOf(event));
    }

    private static char classOf(String event) {
        return switch (event) {
            case "set", "setrange", "setbit", "append", "incrby", "incrbyfloat" -> '$';
            case "expired" -> 'x';
            case "new" -> 'n';
            default -> 'g';
        };
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder();
        LETTERS.chars().filter(letter -> has((char) letter)).forEach(text::appendCodePoint);
        return text.toString().replace(ALL, "A");
    }
}
