package dev.lockstep.raft.jackson;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Gives a new component the value that it has in data from before it was added. That value is not
 * stored, so the previous release reads all data in which the component has it.
 *
 * <pre>{@code
 * record Reserve(String item, @DefaultsTo("web") String channel) {}
 * }</pre>
 *
 * <p>The component is a string, an enum, a boxed number or another single value. A primitive can
 * only default to zero or false, which lets a result lack it. Never change or remove the default.
 *
 * @since 0.12
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.FIELD)
public @interface DefaultsTo {
    /** Returns the value as it would be stored, without quotes. */
    String value();
}
