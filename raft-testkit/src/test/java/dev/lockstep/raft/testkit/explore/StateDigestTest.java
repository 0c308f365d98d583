package dev.lockstep.raft.testkit.explore;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.Collection;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class StateDigestTest {
    /** The fields that may differ between states with equal digests, and why. */
    private static final Set<String> MAY_DIFFER =
            Set.of(
                    "Environment.options", // never changes
                    "Environment.random", // only draws timeouts, and any timer may fire at any time
                    "Environment.nowNanos", // all times count by their distance from it
                    "LogView.bytesUpTo", // sums of what the ring holds
                    "ElectionTimer.deadlineNanos"); // far, until it is near

    /** The digest reads the time through these references, so only their contents are altered. */
    private static final Set<String> PATH_TO_CLOCK = Set.of("CoreStatus.state", "RaftState.env");

    private final Set<String> altered = new TreeSet<>();
    private final Set<String> unseen = new TreeSet<>();

    /** Alters every field of every core object, in every server of every initial state. */
    @Test
    void changingAnyFieldChangesTheDigest() throws IllegalAccessException {
        for (Model model : Model.values()) {
            StateSpace space = new StateSpace(model.symbols(), model.bounds());
            StateDigest digest = new StateDigest(space.symbols.options.electionTimeout().toNanos());
            for (InitialState initial : model.initialStates()) {
                Script script = new Script(space);
                initial.play(script);
                for (int i = 0; i < model.size; i++) {
                    LiveServer live = space.servers.live(space.server(script.end(), i));
                    alter(live, live.core(), new IdentityHashMap<>(), digest);
                }
            }
        }
        assertThat(unseen).isEmpty();
        assertThat(altered)
                .contains(
                        "TermState.hardState",
                        "RoleManager.current",
                        "Environment.wallMillis",
                        "SnapshotTaker.wanted",
                        "DurabilityTracker.durableIndex",
                        "LogView.lastIndex",
                        "LogView.runTerm",
                        "Progress.match",
                        "Progress.heardNanos",
                        "CommitQueue.committed",
                        "Leader.nextHeartbeatNanos");
    }

    private void alter(LiveServer live, Object owner, Map<Object, Boolean> done, StateDigest digest)
            throws IllegalAccessException {
        if (done.put(owner, true) != null) {
            return;
        }
        if (owner instanceof Collection<?> all) {
            for (Object one : all) {
                alter(live, one, done, digest);
            }
            return;
        }
        if (owner instanceof Object[] all) {
            for (Object one : all) {
                if (one != null) {
                    alter(live, one, done, digest);
                }
            }
            return;
        }
        if (owner instanceof Enum<?>
                || !owner.getClass().getName().startsWith("dev.lockstep.raft.core.")) {
            return;
        }
        for (Class<?> type = owner.getClass(); type != Object.class; ) {
            for (Field field : type.getDeclaredFields()) {
                if (!Modifier.isStatic(field.getModifiers())) {
                    field.setAccessible(true);
                    alter(live, owner, field, done, digest);
                }
            }
            type = type.getSuperclass();
        }
    }

    private void alter(
            LiveServer live,
            Object owner,
            Field field,
            Map<Object, Boolean> done,
            StateDigest digest)
            throws IllegalAccessException {
        String name = field.getDeclaringClass().getSimpleName() + "." + field.getName();
        Object value = field.get(owner);
        boolean unused =
                value instanceof long[] numbers
                        && (numbers.length == 0 || live.core().last().index() == 0);
        if (unused || MAY_DIFFER.contains(name)) {
            return;
        }
        if (PATH_TO_CLOCK.contains(name)) {
            alter(live, value, done, digest);
            return;
        }
        long before = live.digest(digest);
        Object other = other(live, field, value);
        if (other != null || (value != null && !field.getType().isPrimitive())) {
            if (owner.getClass().isRecord()) {
                return; // can't be altered; its fields are read as those of any other class
            }
            field.set(owner, other);
            altered.add(name);
            if (live.digest(digest) == before) {
                unseen.add(name);
            }
            field.set(owner, value);
            assertThat(live.digest(digest)).isEqualTo(before);
        }
        if (value != null) {
            alter(live, value, done, digest);
        }
    }

    /** Returns a different value for the field, which may be null for a reference. */
    private static Object other(LiveServer live, Field field, Object value) {
        if (value instanceof Long number) {
            // Distant times have equal digests, so this one is moved close to the present.
            return field.getName().endsWith("Nanos") ? live.core().nowNanos() - 1_000 : number + 1;
        } else if (value instanceof Integer number) {
            return number - 1;
        } else if (value instanceof Boolean flag) {
            return !flag;
        } else if (value instanceof long[] numbers) {
            long[] others = numbers.clone();
            others[0]++;
            return others;
        }
        return null;
    }
}
