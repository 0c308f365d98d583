package dev.lockstep.raft.admin.http;

import dev.lockstep.raft.transport.netty.tls.ClientPortTls;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.NetUtil;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Checks credentials, and refuses requests that another site's page could have caused. */
public final class AccessPolicy {
    private static final String BEARER = "Bearer ";

    /** Names that nobody can register in public DNS, and so cannot rebind. */
    private static final Pattern PRIVATE_NAME = Pattern.compile("[^.]+|.+\\.(svc|cluster\\.local)");

    private final @Nullable Predicate<byte[]> token;
    private final @Nullable ClientPortTls tls;
    private final Supplier<List<X509Certificate>> clientAuthorities;
    private final boolean loopback;
    private final List<String> hostNames;

    /**
     * Creates a policy.
     *
     * @param clientAuthorities the CAs of remote clients, whose certificates identify no operator
     */
    public AccessPolicy(
            @Nullable Predicate<byte[]> token,
            @Nullable ClientPortTls tls,
            Supplier<List<X509Certificate>> clientAuthorities,
            boolean loopback,
            List<String> hostNames) {
        this.token = token;
        this.tls = tls;
        this.clientAuthorities = clientAuthorities;
        this.loopback = loopback;
        this.hostNames = List.copyOf(hostNames);
    }

    /** Returns the check of a token that never changes. */
    public static Predicate<byte[]> only(String token) {
        // The time taken depends only on the length of the first argument.
        return given -> MessageDigest.isEqual(given, token.getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Returns who sent a request, or null if it has no valid credentials. A certificate does not
     * replace a configured token: its CA may be trusted only to verify the other nodes' endpoints.
     */
    @Nullable String identify(HttpHeaders headers, @Nullable SslHandler ssl) {
        String certificate = certificate(ssl);
        if (token == null) {
            return certificate;
        }
        String header = headers.get("authorization", "");
        if (!header.regionMatches(true, 0, BEARER, 0, BEARER.length())
                || !token.test(
                        header.substring(BEARER.length())
                                .strip()
                                .getBytes(StandardCharsets.UTF_8))) {
            return null;
        }
        return certificate == null ? "token" : "token and " + certificate;
    }

    private @Nullable String certificate(@Nullable SslHandler ssl) {
        X509Certificate[] chain = ClientTrust.chainOf(ssl, tls);
        return chain == null || ClientPortTls.trusts(clientAuthorities.get(), chain)
                ? null
                : "certificate " + chain[0].getSubjectX500Principal().getName();
    }

    /** Returns the refusal of a request, or null if it is allowed. */
    @Nullable Response check(Route.Kind kind, HttpHeaders headers, boolean identified) {
        if (kind == Route.Kind.PROBE) {
            return null;
        }
        String host = headers.get("host", "");
        // With TLS, the browser itself refuses a rebound name.
        if (tls == null && !identified && !isOwnName(host)) {
            return Response.refusal(
                    403,
                    "UNKNOWN_HOST",
                    "this endpoint is not known as '"
                            + host
                            + "'; use its IP address, or add the name to admin.allowed-hosts");
        }
        if (!kind.needsCredentials()) {
            return null;
        }
        // A browser attaches a client certificate unasked, so credentials do not prove intent.
        String origin = headers.get("origin");
        if (kind.isPost()
                && origin != null
                && !origin.equalsIgnoreCase((tls != null ? "https://" : "http://") + host)) {
            return Response.refusal(
                    403,
                    "CROSS_ORIGIN",
                    "pages of other sites may not make changes; use the lockstep command");
        }
        if (token == null && tls == null) {
            return Response.refusal(
                    403,
                    "READ_ONLY",
                    "changes, backups, locks, leases and maps need credentials, and the node that"
                            + " received this request has none. Set admin.token, admin.token-file or"
                            + " admin.tls.* on every node, and restart each once 'lockstep status'"
                            + " shows that it is safe to stop");
        }
        if (!identified) {
            return Response.refusal(
                    401,
                    "UNAUTHENTICATED",
                    "credentials are missing or wrong; "
                            + (token == null
                                    ? "present a certificate from a CA in admin.tls.trusted that remote clients do not share, or set admin.token-file"
                                    : "send 'Authorization: Bearer TOKEN', also with a client certificate"));
        }
        String type = headers.get("content-type", "").split(";", 2)[0].strip();
        return !kind.isPost() || type.equalsIgnoreCase("application/json")
                ? null
                : Response.refusal(415, "BAD_REQUEST", "send 'Content-Type: application/json'");
    }

    private boolean isOwnName(String authority) {
        String name = authority.replaceFirst(":\\d+$", "").toLowerCase(Locale.ROOT);
        return name.equals("localhost")
                || NetUtil.isValidIpV4Address(name)
                || NetUtil.isValidIpV6Address(name)
                || hostNames.stream().anyMatch(name::equalsIgnoreCase)
                || (!loopback && PRIVATE_NAME.matcher(name).matches());
    }
}
