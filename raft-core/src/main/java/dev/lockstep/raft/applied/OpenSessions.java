package dev.lockstep.raft.applied;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Finds a group's sessions, and links them in the order of their last use. The maps exist only
 * while there is a session.
 */
final class OpenSessions {
    private Map<Long, Session> byIndex = Collections.emptySortedMap();

    /** The latest session for each nonce, to deduplicate open requests. */
    private Map<Long, Session> byNonce = Collections.emptySortedMap();

    private @Nullable Session oldest;
    private @Nullable Session newest;

    int size() {
        return byIndex.size();
    }

    /** Returns the least recently used session. The others follow through {@link Session#newer}. */
    @Nullable Session oldest() {
        return oldest;
    }

    @Nullable Session find(long index, long nonce) {
        Session found = newest;
        if (found != null && found.id.index() != index) {
            // Clients that wait for each result take turns, so the oldest is often next.
            found = oldest != null && oldest.id.index() == index ? oldest : byIndex.get(index);
        }
        return found != null && found.id.nonce() == nonce ? found : null;
    }

    @Nullable Session latestWith(long nonce) {
        return byNonce.get(nonce);
    }

    void add(Session session) {
        if (oldest == null) {
            byIndex = new TreeMap<>();
            byNonce = new TreeMap<>();
        }
        Session replaced = byIndex.put(session.id.index(), session);
        if (replaced != null) {
            unlink(replaced);
        }
        append(session);
        Session other = byNonce.get(session.id.nonce());
        if (other == null || other.id.index() < session.id.index()) {
            byNonce.put(session.id.nonce(), session);
        }
    }

    /** Makes a session the most recently used one. */
    void used(Session session) {
        if (session != newest) {
            unlink(session);
            append(session);
        }
    }

    void remove(Session session) {
        unlink(session);
        byIndex.remove(session.id.index());
        byNonce.remove(session.id.nonce(), session);
        if (oldest == null) {
            byIndex = Collections.emptySortedMap();
            byNonce = Collections.emptySortedMap();
        }
    }

    private void append(Session session) {
        session.older = newest;
        if (newest == null) {
            oldest = session;
        } else {
            newest.newer = session;
        }
        newest = session;
    }

    private void unlink(Session session) {
        if (session.older == null) {
            oldest = session.newer;
        } else {
            session.older.newer = session.newer;
        }
        if (session.newer == null) {
            newest = session.older;
        } else {
            session.newer.older = session.older;
        }
        session.older = null;
        session.newer = null;
    }
}
