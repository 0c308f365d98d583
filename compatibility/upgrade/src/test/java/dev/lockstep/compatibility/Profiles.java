package dev.lockstep.compatibility;

import dev.lockstep.raft.jackson.JsonCodecs;
import dev.lockstep.raft.jackson.JsonStateMachine;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * A nested JSON state, before and after a safe change of its types. A command adds a number of
 * users, and every call responds with their total.
 */
@SuppressWarnings("SameNameButDifferent") // two releases of the same types
abstract class Profiles<S> extends JsonStateMachine<S, String, String, String> {
    static final Codecs<String, String, String> CODECS =
            JsonCodecs.of(String.class, String.class, String.class);

    /** The place in which a release stores a wrong value, for one or two users. */
    enum Bug {
        NONE,
        WIDENED_NUMBER,
        SWAPPED_MAP_VALUES,
        CHANGED_SET_ELEMENT,
        LIST_ORDER,
        NESTED_SET,
        SUBTYPE,
        ARRAY,
        RECURSIVE_TYPE
    }

    sealed interface Plan {}

    record Trial(Instant end) implements Plan {}

    record Paid(BigDecimal price) implements Plan {}

    record Folder(int size, List<Folder> children) {}

    @SuppressWarnings({"ArrayRecordComponent", "NonApiType"}) // each has a hash of its own kind
    record Details(
            List<Integer> history,
            LinkedHashMap<String, Set<Integer>> roles,
            Optional<Plan> plan,
            byte[] avatar,
            Folder home) {}

    private final Bug bug;

    private Profiles(Class<S> type, S initial, Bug bug) {
        super(CODECS, type, initial);
        this.bug = bug;
    }

    abstract int users();

    abstract void add(String name, int visits, int tag, Details details);

    @Override
    protected String apply(String count, Command entry, EventSink events) {
        int end = users() + Integer.parseInt(count);
        for (int user = users(); user < end; user++) {
            int visits = bug == Bug.SWAPPED_MAP_VALUES && user < 2 ? 1 - user : user;
            add(
                    "ü-" + user,
                    stored(Bug.WIDENED_NUMBER, visits),
                    stored(Bug.CHANGED_SET_ELEMENT, user),
                    details(user));
        }
        return read("");
    }

    @Override
    protected String read(String query) {
        return Integer.toString(users());
    }

    private Details details(int user) {
        Plan plan =
                user % 2 == 0
                        ? new Trial(Instant.ofEpochSecond(user))
                        : new Paid(BigDecimal.valueOf(stored(Bug.SUBTYPE, user), 2));
        Folder leaf = new Folder(stored(Bug.RECURSIVE_TYPE, user), List.of());
        return new Details(
                bug == Bug.LIST_ORDER && user == 1 ? List.of(user, 0) : List.of(0, user),
                new LinkedHashMap<>(Map.of("reader", Set.of(-2, stored(Bug.NESTED_SET, user)))),
                user % 3 == 0 ? Optional.empty() : Optional.of(plan),
                new byte[] {0, (byte) stored(Bug.ARRAY, user)},
                new Folder(0, List.of(new Folder(1, List.of(leaf)))));
    }

    private int stored(Bug place, int value) {
        return bug == place && value == 1 ? -1 : value;
    }

    static final class Original extends Profiles<Original.State> {
        record User(int visits, Details details) {}

        record Tag(int id) {}

        record State(Map<String, User> users, Set<Tag> tags) {}

        Original(Bug bug) {
            super(State.class, new State(Map.of(), Set.of()), bug);
        }

        @Override
        int users() {
            return state().users().size();
        }

        @Override
        void add(String name, int visits, int tag, Details details) {
            state().users().put(name, new User(visits, details));
            state().tags().add(new Tag(tag));
        }
    }

    /** Widens a number, and adds a component to the root, a map's values and a set's elements. */
    static final class Changed extends Profiles<Changed.State> {
        record User(Optional<String> note, long visits, Details details) {}

        record Tag(int id, boolean hidden) {}

        record State(Map<String, User> users, Set<Tag> tags, List<String> banned) {}

        Changed(Bug bug) {
            super(State.class, new State(Map.of(), Set.of(), List.of()), bug);
        }

        @Override
        int users() {
            return state().users().size();
        }

        @Override
        void add(String name, int visits, int tag, Details details) {
            state().users().put(name, new User(Optional.empty(), visits, details));
            state().tags().add(new Tag(tag, false));
        }
    }
}
