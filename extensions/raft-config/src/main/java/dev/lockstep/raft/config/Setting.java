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
    /** Converts the value, adding the key and source to a failure. */
    <T> T as(Function<Object, T> parser) {
        try {
            return parser.apply(value);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    this + ": " + OptionText.withKeys(LogText.reason(e), Keys.ALL), e);
        } catch (ArithmeticException e) {
            throw new IllegalArgumentException(this + ": the value is too large", e);
        }
    }

    /** Omits the value, which may be a secret. */
    @Override
    public String toString() {
        return "'" + key + "' (" + source + ")";
    }
}
