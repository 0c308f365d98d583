package dev.lockstep.checks.leaks;

import java.util.List;
import java.util.Set;

/**
 * A way to open something under a new name, use it, and end it.
 *
 * @param heavy whether it starts threads or creates files, and so runs only a few times
 * @param covers the exported closeable types that it ends
 * @param keeps the fields, as {@code Class.field}, in which it leaves something by design
 */
record Kind(String name, boolean heavy, List<Class<?>> covers, Set<String> keeps, Cycle cycle) {
    interface Cycle {
        void run(Deployment deployment, String name) throws Exception;
    }

    Kind keeping(String... fields) {
        return new Kind(name, heavy, covers, Set.of(fields), cycle);
    }

    @Override
    public String toString() {
        return name;
    }
}
