package dev.lockstep.raft.config;

import dev.lockstep.raft.model.LogText;
import dev.lockstep.raft.runtime.options.OptionText;
import java.util.function.Function;

/**
 * One value and its origin.
 *
 * @param key as the user spelled it
 */
record Setting(String key, Object value, String source) {
    /** Enough for a list of 200 peers with the longest names and addresses. */
    private static final int MAX_VALUE_CHARS = 65_536;

    /** Converts the value, adding the key and source to a failure. */
    <T> T as(Function<Object, T> parser) {
        try {
            if (value.toString().length() > MAX_VALUE_CHARS) {
                throw new IllegalArgumentException(
                        "the value has over " + MAX_VALUE_CHARS + " characters; shorten it");
            }
            return parser.apply(value);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    this
                            + ": "
                            + OptionText.withKeys(LogText.abbreviate(LogText.reason(e)), Keys.ALL),
                    e);
        } catch (ArithmeticException e) {
            throw new IllegalArgumentException(this + ": the value is too large", e);
        }
    }

    /** Omits the value, which may be a secret. */
    @Override
    public String toString() {
        return "'" + LogText.abbreviate(key) + "' (" + source + ")";
    }
}
