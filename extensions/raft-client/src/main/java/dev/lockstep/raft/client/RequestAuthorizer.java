package dev.lockstep.raft.client;

import dev.lockstep.raft.client.wire.Request;
import dev.lockstep.raft.model.LogText;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.model.SessionCommand;
import dev.lockstep.raft.spi.AccessPolicy;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Applies a server's authorizers, all of which must agree, to the requests of one client. */
final class RequestAuthorizer {
    private static final Logger AUDIT = LoggerFactory.getLogger("dev.lockstep.raft.client.audit");

    private final List<Authorizer> authorizers;
    private ClientIdentity client;
    private final BiConsumer<String, @Nullable Throwable> warnings;
    private final List<AccessPolicy> policies = new ArrayList<>();

    RequestAuthorizer(
            List<Authorizer> authorizers,
            ClientIdentity client,
            BiConsumer<String, @Nullable Throwable> warnings) {
        this.authorizers = authorizers;
        this.client = client;
        this.warnings = warnings;
    }

    /** Replaces the client's token, also for the requests that still wait for a response. */
    void renewToken(String token) {
        client =
                new ClientIdentity(
                        client.address(),
                        client.certificate().orElse(null),
                        token.isEmpty() ? null : token);
    }

    /** Returns the request to run, whose command a policy may have changed, or throws NotDone. */
    Request.ToGroup authorize(Request.ToGroup request) {
        policies.clear();
        Request.ToGroup admitted = request;
        List<String> auditTexts = new ArrayList<>();
        for (Authorizer authorizer : authorizers) {
            // A policy would not recognize a command that another one has changed.
            Request.ToGroup own = check(authorizer, request, auditTexts, "nothing was done");
            if (Objects.equals(commandOf(admitted), commandOf(request))) {
                admitted = own;
            } else if (!Objects.equals(commandOf(own), commandOf(request))
                    && !Objects.equals(commandOf(own), commandOf(admitted))) {
                throw deny(
                        "the access policies of client "
                                + client
                                + " change a command in different ways; nothing was done. Give"
                                + " them the same owner name");
            }
        }
        for (String text : auditTexts) {
            AUDIT.info(
                    "Client {} requests {} in group {}",
                    LogText.escape(client),
                    LogText.escape(text),
                    request.group());
        }
        return admitted;
    }

    /** Returns the policies that admitted the latest request. The next request changes the list. */
    List<AccessPolicy> policies() {
        return policies;
    }

    /**
     * Checks a request again before its response is sent, because rights can change while it waits.
     *
     * @param request as the client sent it
     * @return the failure to send in place of the response, or null if the client may have it
     */
    @Nullable RaftException recheck(Request.ToGroup request) {
        boolean applied = commandOf(request) != null;
        try {
            for (Authorizer authorizer : authorizers) {
                check(
                        authorizer,
                        request,
                        null,
                        applied
                                ? "the command was applied, but its result is withheld"
                                : "the response is withheld");
            }
            return null;
        } catch (NotDone denial) {
            return applied ? new OutcomeUnknown(denial.getMessage()) : denial;
        }
    }

    private Request.ToGroup check(
            Authorizer authorizer,
            Request.ToGroup request,
            @Nullable List<String> auditTexts,
            String consequence) {
        AccessPolicy policy = null;
        Request.ToGroup admitted = null;
        String missing = null;
        try {
            policy = authorizer.policy(client, request.group());
            if (policy != null) {
                Request.ToGroup checked = admit(policy, request);
                if (checked == null) {
                    missing = missing(policy, request);
                } else if (auditTexts != null) {
                    addAuditText(policy, request, auditTexts);
                    policies.add(policy);
                }
                admitted = checked;
            } else if (allows(authorizer, request)) {
                admitted = request;
            }
        } catch (RuntimeException e) {
            warn(e);
        }
        if (admitted != null) {
            return admitted;
        }
        throw deny(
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
                        + "; "
                        + consequence
                        + ". Check its "
                        + (policy == null ? "certificate or token" : "access policy"));
    }

    private NotDone deny(String denial) {
        warnings.accept(denial, null);
        return new NotDone(NotDone.Reason.REFUSED, denial);
    }

    private static void addAuditText(
            AccessPolicy policy, Request.ToGroup request, List<String> texts) {
        Payload command = commandOf(request);
        String text = command == null ? null : policy.auditText(command);
        if (text != null && !texts.contains(text)) {
            texts.add(text);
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

    private boolean allows(Authorizer authorizer, Request.ToGroup request) {
        return request instanceof Request.Describe
                ? Stream.of(Authorizer.Operation.values())
                        .anyMatch(each -> allows(authorizer, request.group(), each))
                : allows(authorizer, request.group(), operationOf(request));
    }

    private boolean allows(Authorizer authorizer, String group, Authorizer.Operation operation) {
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
        return switch (request) {
            case Request.Propose plain -> admit(policy, plain);
            case Request.ProposeOnce once -> policy.allowsSessions() ? admit(policy, once) : null;
            case Request.Read read -> policy.allowsQuery(read.query()) ? request : null;
            case Request.NextEvents events -> policy.allowsEvents(events.prefix()) ? request : null;
            case Request.OpenSession _, Request.KeepAlive _, Request.CloseSession _ ->
                    policy.allowsSessions() ? request : null;
            case Request.Describe _ -> request;
        };
    }

    private static Request.@Nullable ToGroup admit(AccessPolicy policy, Request.Propose plain) {
        Payload command = policy.admit(plain.command());
        return command == null
                ? null
                : new Request.Propose(plain.group(), 0, command)
                        .at(plain.epoch(), plain.stream(), plain.position(), plain.after());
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
