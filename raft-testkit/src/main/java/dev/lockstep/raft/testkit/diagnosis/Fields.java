package dev.lockstep.raft.testkit.diagnosis;

import dev.lockstep.raft.runtime.plugin.Wrappers;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.StateMachine;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Names the fields involved in a bug that an experiment has shown. A field alone proves nothing,
 * because it may be a cache or a metric. Inaccessible fields are skipped.
 */
final class Fields {
    private Fields() {}

    /** Returns the fields in which two equivalent instances agree and a third differs. */
    static List<String> differing(Instance expected, Instance control, Instance actual) {
        Map<String, String> first = read(expected, false);
        List<String> names = changed(first, read(actual, false));
        names.removeAll(changed(first, read(control, false)));
        return names;
    }

    static List<String> staticsChangedBy(Instance instance, List<Command> commands) {
        Map<String, String> before = read(instance, true);
        instance.applyAll(commands);
        return changed(before, read(instance, true));
    }

    private static List<String> changed(Map<String, String> before, Map<String, String> after) {
        List<String> names = new ArrayList<>(before.keySet());
        names.removeIf(name -> Objects.equals(before.get(name), after.get(name)));
        return names;
    }

    private static Map<String, String> read(Instance instance, boolean statics) {
        Map<String, String> values = new TreeMap<>();
        StateMachine machine = Wrappers.innermost(instance.machine());
        for (Class<?> type = machine.getClass(); type != null; type = type.getSuperclass()) {
            for (Field field : type.getDeclaredFields()) {
                if (Modifier.isStatic(field.getModifiers()) == statics
                        && !field.isSynthetic()
                        && field.trySetAccessible()) {
                    try {
                        values.put(field.getName(), Values.text(field.get(machine), true));
                    } catch (IllegalAccessException e) {
                        throw new IllegalStateException("cannot read " + field, e);
                    }
                }
            }
        }
        return values;
    }
}
