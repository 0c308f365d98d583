package dev.lockstep.raft.client.routing;

import dev.lockstep.raft.client.wire.Request;
import dev.lockstep.raft.client.wire.Response;
import dev.lockstep.raft.model.HistoryChanged;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.spi.ReadLevel;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which history of a group this client uses, and keeps calls of one history out of another.
 *
 * <p>The client tells each connection which history it expects, and the host refuses requests while
 * it has another. The client expects a new history only after it has failed the calls that belong
 * to the former, so not even the first of them is run. Confined to the event loop, except for the
 * IDs.
 */
final class GroupHistory {
    /** The time from one change of history to the next. */
    private static final class Period {
        /** Null until a host reports it. */
        volatile @Nullable UUID id;
    }

    /** Binds calls to the history of the first write, index or response among them. */
    static final class Pin {
        private volatile @Nullable Period period;

        @Nullable UUID id() {
            Period bound = period;
            return bound == null ? null : bound.id;
        }
    }

    private final String group;
    private volatile Period current = new Period();

    /** The connection that was last told the current ID. */
    private @Nullable Connection informed;

    /** The highest index in a response of the current history. */
    private long highestIndex;

    /** The highest index in a response of any former history. */
    private long highestFormerIndex;

    private boolean sequentialReadRefused;
    private boolean known;

    GroupHistory(String group) {
        this.group = group;
    }

    @Nullable UUID id() {
        return current.id;
    }

    /** Returns whether a replica has ever described the group. */
    boolean isKnown() {
        return known;
    }

    /** Returns a pin that is bound to the current history. */
    Pin pin() {
        Pin pin = new Pin();
        pin.period = current;
        return pin;
    }

    /** Returns whether a replica is known to have another history than the current one. */
    boolean differsFrom(Response.View view) {
        return view.history() != null && id() != null && !view.history().equals(id());
    }

    /** Makes a replica's history the current one. */
    void adopt(Response.View view) {
        known = true;
        if (differsFrom(view)) {
            ClientRuntime.LOG.warn(
                    "Group {} was created again, restored or recovered: its history is"
                            + " {}, not {}. Its sessions, subscriptions and leases have ended",
                    group,
                    view.history(),
                    id());
            Period next = new Period();
            next.id = view.history();
            current = next;
            highestFormerIndex = Math.max(highestFormerIndex, highestIndex);
            highestIndex = 0;
            sequentialReadRefused = false;
            informed = null;
        } else if (id() == null) {
            current.id = view.history();
        }
    }

    /** Returns why a new call must not be sent, or null if it may. */
    @Nullable NotDone refusalOfNew(Call call) {
        if (isPinnedToFormer(call)) {
            return failure(call);
        }
        // An index does not say where it came from. It is presumed to be a former history's if that
        // one has returned an index as high and the current one has not.
        long index = indexOf(call.request);
        if (index <= highestIndex || index > highestFormerIndex) {
            return null;
        }
        if (call.request instanceof Request.Read) {
            // A client that only reads at the indexes of other processes must be able to continue.
            if (sequentialReadRefused) {
                return null;
            }
            sequentialReadRefused = true;
        }
        return failure(call);
    }

    /** Returns why a call that started before a change must end, or null if it may continue. */
    @Nullable NotDone refusalOfPending(Call call) {
        return isPinnedToFormer(call) || indexOf(call.request) > 0 ? failure(call) : null;
    }

    /** Binds a call's pin, and makes sure that the host knows which history to expect. */
    @SuppressWarnings("ReferenceEquality")
    void beforeSend(Call call, Connection connection) {
        if (!call.isReadOnly() || indexOf(call.request) > 0) {
            bind(call);
        }
        if (connection != informed && id() != null) {
            informed = connection;
            connection.send(
                    new Request.Describe(group, id()),
                    response -> {
                        if (response instanceof Response.Failure) {
                            informed = null;
                        }
                    });
        }
    }

    private void bind(Call call) {
        if (call.pin != null && call.pin.period == null) {
            call.pin.period = current;
        }
    }

    /** Records a successful response. */
    void received(Call call, Response response) {
        bind(call);
        if (response instanceof Response.Result result) {
            highestIndex = Math.max(highestIndex, result.value().index());
        } else if (response instanceof Response.Events events) {
            highestIndex = Math.max(highestIndex, events.page().throughIndex());
        }
    }

    @SuppressWarnings("ReferenceEquality")
    private boolean isPinnedToFormer(Call call) {
        return call.pin != null && call.pin.period != null && call.pin.period != current;
    }

    /** Returns the log index that a request names, or at most 0 if it names none. */
    private static long indexOf(Request request) {
        if (request instanceof Request.Read read
                && read.level() instanceof ReadLevel.Sequential sequential) {
            return sequential.atLeastIndex();
        }
        return request instanceof Request.NextEvents events ? events.afterIndex() : 0;
    }

    private NotDone failure(Call call) {
        String change =
                "group "
                        + group
                        + " was created again, restored or recovered (its history is now "
                        + id()
                        + ")";
        if (call.request instanceof Request.ProposeOnce
                || call.request instanceof Request.KeepAlive) {
            return new NotDone(
                    NotDone.Reason.SESSION_EXPIRED,
                    change + ", which has ended the session. Open another one");
        }
        return new HistoryChanged(
                change
                        + ", and this call belongs to the former history. Discard earlier indexes"
                        + " and read the current state");
    }
}
