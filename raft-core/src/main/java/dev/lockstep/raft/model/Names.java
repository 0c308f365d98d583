package dev.lockstep.raft.model;

/** Validates the names that appear in files, network frames and logs. */
final class Names {
    private static final int MAX_LENGTH = 64;

    private Names() {}

    static void check(String label, String name) {
        if (name.isEmpty() || name.length() > MAX_LENGTH) {
            throw new IllegalArgumentException(
                    label
                            + " must have 1 to "
                            + MAX_LENGTH
                            + " characters, has "
                            + name.length()
                            + ": '"
                            + LogText.escape(LogText.abbreviate(name))
                            + "'");
        }
        for (int i = 0; i < name.length(); i++) {
            if (!allowed(name.charAt(i))) {
                throw new IllegalArgumentException(
                        label
                                + " may contain only A-Z a-z 0-9 . _ - but has '"
                                + LogText.escape(name.charAt(i))
                                + "' at "
                                + i
                                + ": '"
                                + LogText.escape(name)
                                + "'");
            }
        }
    }

    private static boolean allowed(char c) {
        return c >= 'a' && c <= 'z'
                || c >= 'A' && c <= 'Z'
                || c >= '0' && c <= '9'
                || c == '.'
                || c == '_'
                || c == '-';
    }
}
