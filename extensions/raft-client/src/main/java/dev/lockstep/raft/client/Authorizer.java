package dev.lockstep.raft.client;

import dev.lockstep.raft.spi.AccessPolicy;
import java.util.Objects;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** Decides which requests a {@link ClientServer} accepts. */
@FunctionalInterface
public interface Authorizer {
    /** The kinds of access to a group. No client can change membership. */
    enum Operation {
        /** Proposing commands, and opening, using and closing sessions. */
        PROPOSE,
        /** Reading at any level. */
        READ,
        /** Receiving published events. */
        SUBSCRIBE
    }

    /**
     * Returns whether a client may perform an operation. Called for every request, and again before
     * its result or events are sent. It runs on the server's network thread, so it must be fast and
     * must not block. An exception denies the request.
     *
     * <p>A client that is allowed any operation on a group may learn its members' addresses. The
     * server asks about each operation in turn to decide that.
     */
    boolean allows(ClientIdentity client, String group, Operation operation);

    /**
     * Returns a policy that decides from the content of a request, in place of {@link #allows}, or
     * null (the default) to call that method. Called for every request, under the same rules, so
     * build policies in advance. A client that has one may learn the members' addresses.
     */
    default @Nullable AccessPolicy policy(ClientIdentity client, String group) {
        return null;
    }

    /**
     * Returns an authorizer that decides by policies alone. Its {@link #allows} returns false, so a
     * wrapper that does not forward {@link #policy} denies everything.
     *
     * @param policies returns the policy for a client and a group's name, or null to deny all
     */
    static Authorizer byPolicy(
            BiFunction<ClientIdentity, String, @Nullable AccessPolicy> policies) {
        Objects.requireNonNull(policies, "policies");
        return new Authorizer() {
            @Override
            public boolean allows(ClientIdentity client, String group, Operation operation) {
                return false;
            }

            @Override
            public @Nullable AccessPolicy policy(ClientIdentity client, String group) {
                return policies.apply(client, group);
            }
        };
    }
}
