package dev.lockstep.raft.harness.workload;

import dev.lockstep.raft.harness.history.Request;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Holds what the built-in workloads share. {@link Workloads} documents their functions. */
abstract class StandardWorkload implements Workload {
    private final String name;
    private final String initial;

    StandardWorkload(String name, String initial) {
        this.name = name;
        this.initial = initial;
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public String initial() {
        return initial;
    }

    @Override
    public String toString() {
        return name;
    }

    List<String> arguments(Request write, String function, int count) {
        if (!write.function().equals(function) || write.arguments().size() != count) {
            throw new IllegalArgumentException(
                    "the " + name + " workload has no operation '" + write + "'");
        }
        return write.arguments();
    }

    static long integer(String text) {
        try {
            return Long.parseLong(text);
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException("'" + text + "' is not an integer", e);
        }
    }

    static boolean allows(@Nullable String result, Object expected) {
        return result == null || result.equals(expected.toString());
    }

    static final class Register extends StandardWorkload {
        Register() {
            super("register", "");
        }

        @Override
        public Request write(String key, int number, String lastRead, RandomGenerator random) {
            String value = Integer.toString(number);
            return lastRead.isEmpty() || random.nextInt(3) == 0
                    ? Request.of(name(), key, "write", value)
                    : Request.of(name(), key, "cas", lastRead, value);
        }

        @Override
        public @Nullable String apply(String state, Request write, @Nullable String result) {
            if (!write.function().equals("cas")) {
                return arguments(write, "write", 1).get(0);
            }
            List<String> values = arguments(write, "cas", 2);
            boolean swaps = state.equals(values.get(0));
            if (!allows(result, swaps)) {
                return null;
            }
            return swaps ? values.get(1) : state;
        }
    }

    static final class Counter extends StandardWorkload {
        Counter() {
            super("counter", "0");
        }

        @Override
        public Request write(String key, int number, String lastRead, RandomGenerator random) {
            // Sums of large random amounts rarely coincide, so an unknown write cannot mask a lost
            // one.
            return Request.of(
                    name(), key, "increment", Integer.toString(random.nextInt(1, 1_000_000)));
        }

        @Override
        public @Nullable String apply(String state, Request write, @Nullable String result) {
            String total =
                    Long.toString(
                            integer(state) + integer(arguments(write, "increment", 1).get(0)));
            return allows(result, total) ? total : null;
        }
    }

    static final class GrowOnlySet extends StandardWorkload {
        GrowOnlySet() {
            super("set", "");
        }

        @Override
        public Request write(String key, int number, String lastRead, RandomGenerator random) {
            return Request.of(name(), key, "add", Integer.toString(number));
        }

        @Override
        public String apply(String state, Request write, @Nullable String result) {
            String element = arguments(write, "add", 1).get(0);
            long added = integer(element);
            // New elements are mostly the largest, so the search for the position starts at the
            // end.
            int end = state.length();
            while (end > 0) {
                int space = state.lastIndexOf(' ', end - 1);
                long present = integer(state.substring(space + 1, end));
                if (present == added) {
                    return state;
                }
                if (present < added) {
                    return state.substring(0, end) + " " + element + state.substring(end);
                }
                end = space;
            }
            return state.isEmpty() ? element : element + " " + state;
        }
    }

    static final class Append extends StandardWorkload {
        Append() {
            super("append", "");
        }

        @Override
        public Request write(String key, int number, String lastRead, RandomGenerator random) {
            return Request.of(name(), key, "append", number + ";");
        }

        @Override
        public @Nullable String apply(String state, Request write, @Nullable String result) {
            String text = state + arguments(write, "append", 1).get(0);
            return allows(result, text.length()) ? text : null;
        }
    }
}
