package dev.lockstep.raft.jackson;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a constant that has replaced a component of its record. Decoding drops the component's
 * value, and encoding writes the constant, so the previous release still reads the record.
 *
 * <pre>{@code
 * record Add(String item, int amount) {
 *     @Retired("comment") static final String COMMENT = "";
 * }
 * }</pre>
 *
 * <p>The constant has the component's type, and keeps its {@link DefaultsTo} or {@code Nullable}.
 * In the state or a row, a command must first have set the component to the constant everywhere.
 * Otherwise the replicas differ, and the deploy stops.
 *
 * @since 0.12
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.FIELD)
public @interface Retired {
    /** Returns the stored name of the component. */
    String value();
}
