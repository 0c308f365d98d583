package dev.lockstep.raft.client;

import dev.lockstep.raft.client.wire.Request;
import dev.lockstep.raft.model.LogText;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SessionCommand;
import dev.lockstep.raft.spi.AccessPolicy;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Applies an {@link Authorizer} to the requests of one client. */
final class RequestAuthorizer {
    private static final Logger AUDIT = LoggerFactory.getLogger("dev.lockstep.raft.client.audit");

    private final Authorizer authorizer;
    private final ClientIdentity client;
    private final BiConsumer<String, @Nullable Throwable> warnings;

    RequestAuthorizer(
            Authorizer authorizer,
            ClientIdentity client,
            BiConsumer<String, @Nullable Throwable> warnings) {
        this.authorizer = authorizer;
        this.client = client;
        this.warnings = warnings;
    }

    /** Returns the request to run, whose command a policy may have changed, or throws NotDone. */
    Request.ToGroup authorize(Request.ToGroup request) {
        AccessPolicy policy = null;
        Request.ToGroup admitted = null;
        String missing = null;
        try {
            policy = authorizer.policy(client, request.group());
            if (policy != null) {
                Request.ToGroup checked = admit(policy, request);
                if (checked == null) {
                    missing = missing(policy, request);
                } else {
                    audit(policy, request);
                }
                admitted = checked;
            } else if (allows(request)) {
                admitted = request;
            }
        } catch (RuntimeException e) {
            warn(e);
        }
        if (admitted != null) {
            return admitted;
        }
        String denial =
                "client "
                        + client
                        + " is not authorized for "
                        + (policy == null ? "" : "this ")
                        + (request instanceof Request.Describe
                                ? "any operation"
                                : operationOf(request).name())
                        + " on group "
                        + request.group()
                        + (missing == null ? "" : ": it lacks " + LogText.escape(missing))
                        + "; nothing was done. Check its "
                        + (policy == null ? "certificate or token" : "access policy");
        warnings.accept(denial, null);
        throw new NotDone(NotDone.Reason.REFUSED, denial);
    }

    private void audit(AccessPolicy policy, Request.ToGroup request) {
        Payload command = commandOf(request);
        String text = command == null ? null : policy.auditText(command);
        if (text != null) {
            AUDIT.info(
                    "Client {} requests {} in group {}",
                    LogText.escape(client),
                    LogText.escape(text),
                    request.group());
        }
    }

    private static @Nullable String missing(AccessPolicy policy, Request.ToGroup request) {
        if (request instanceof Request.Read read) {
            return policy.missingForQuery(read.query());
        }
        if (request instanceof Request.NextEvents events) {
            return policy.missingForEvents(events.prefix());
        }
        Payload command = commandOf(request);
        return command == null
                ? "the right to use sessions, which writes need"
                : policy.missingForCommand(command);
    }

    private static @Nullable Payload commandOf(Request.ToGroup request) {
        if (request instanceof Request.ProposeOnce once) {
            return once.command().command();
        }
        return request instanceof Request.Propose plain ? plain.command() : null;
    }

    private boolean allows(Request.ToGroup request) {
        return request instanceof Request.Describe
                ? Stream.of(Authorizer.Operation.values())
                        .anyMatch(each -> allows(request.group(), each))
                : allows(request.group(), operationOf(request));
    }

    private boolean allows(String group, Authorizer.Operation operation) {
        try {
            return authorizer.allows(client, group, operation);
        } catch (RuntimeException e) {
            warn(e);
            return false;
        }
    }

    private void warn(RuntimeException cause) {
        warnings.accept(
                "the authorizer failed, so a request of client " + client + " is denied", cause);
    }

    private static Authorizer.Operation operationOf(Request.ToGroup request) {
        if (request instanceof Request.Read) {
            return Authorizer.Operation.READ;
        }
        if (request instanceof Request.NextEvents) {
            return Authorizer.Operation.SUBSCRIBE;
        }
        return Authorizer.Operation.PROPOSE;
    }

    private static Request.@Nullable ToGroup admit(AccessPolicy policy, Request.ToGroup request) {
        if (request instanceof Request.Propose plain) {
            Payload command = policy.admit(plain.command());
            return command == null
                    ? null
                    : new Request.Propose(plain.group(), 0, command)
                            .at(plain.epoch(), plain.stream(), plain.position(), plain.after());
        }
        if (request instanceof Request.ProposeOnce once) {
            return policy.allowsSessions() ? admit(policy, once) : null;
        }
        boolean allowed;
        if (request instanceof Request.Read read) {
            allowed = policy.allowsQuery(read.query());
        } else if (request instanceof Request.NextEvents events) {
            allowed = policy.allowsEvents(events.prefix());
        } else if (request instanceof Request.OpenSession
                || request instanceof Request.KeepAlive
                || request instanceof Request.CloseSession) {
            allowed = policy.allowsSessions();
        } else {
            allowed = request instanceof Request.Describe;
        }
        return allowed ? request : null;
    }

    private static Request.@Nullable ToGroup admit(AccessPolicy policy, Request.ProposeOnce once) {
        SessionCommand sent = once.command();
        Payload command = policy.admit(sent.command());
        if (command == null) {
            return null;
        }
        var admitted =
                new SessionCommand(
                        sent.session(), sent.sequence(), sent.lowestUnanswered(), command);
        return new Request.ProposeOnce(once.group(), admitted)
                .at(once.epoch(), once.stream(), once.position(), once.after());
    }
}
