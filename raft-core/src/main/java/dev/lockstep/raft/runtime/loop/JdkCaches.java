package dev.lockstep.raft.runtime.loop;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.runtime.ObjectMethods;
import java.util.List;

/** Evicts classes from the JDK's static caches, so that their class loader can be collected. */
public final class JdkCaches {
    /** Later releases hold the cached types by soft references. */
    private static final int LAST_AFFECTED_RELEASE = 17;

    private JdkCaches() {}

    /**
     * Replaces the types that the JDK keeps of the latest record whose {@code equals}, {@code
     * hashCode} or {@code toString} it linked.
     */
    public static void evictRecordTypes() {
        if (Runtime.version().feature() > LAST_AFFECTED_RELEASE) {
            return;
        }
        try {
            for (String method : List.of("equals", "hashCode", "toString")) {
                Object unused =
                        ObjectMethods.bootstrap(
                                MethodHandles.lookup(),
                                method,
                                MethodHandle.class,
                                String.class,
                                "value",
                                MethodHandles.identity(String.class));
            }
        } catch (Throwable unsupported) {
            // Closing must not fail. The cache lets go when the JDK links another record.
        }
    }
}
