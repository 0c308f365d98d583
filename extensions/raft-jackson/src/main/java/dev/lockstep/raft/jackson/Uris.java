package dev.lockstep.raft.jackson;

import java.net.URI;
import java.util.Locale;
import java.util.regex.Pattern;

/** The canonical text of a URI, which two URIs share exactly if they are equal. */
final class Uris {
    private static final Pattern ESCAPE = Pattern.compile("%\\p{XDigit}{2}");

    private Uris() {}

    /**
     * Removes what {@code URI.equals} ignores: the case of the scheme, the host and escapes, an
     * empty authority or port, and a port's leading zeros.
     */
    static String canonical(URI uri) {
        StringBuilder text = new StringBuilder();
        if (uri.getScheme() != null) {
            text.append(uri.getScheme().toLowerCase(Locale.ROOT)).append(':');
        }
        if (uri.isOpaque()) {
            text.append(escapes(uri.getRawSchemeSpecificPart()));
        } else {
            appendAuthority(uri, text);
            text.append(escapes(uri.getRawPath()));
            if (uri.getRawQuery() != null) {
                text.append('?').append(escapes(uri.getRawQuery()));
            }
        }
        if (uri.getRawFragment() != null) {
            text.append('#').append(escapes(uri.getRawFragment()));
        }
        return text.toString();
    }

    private static void appendAuthority(URI uri, StringBuilder text) {
        if (uri.getHost() != null) {
            text.append("//");
            if (uri.getRawUserInfo() != null) {
                text.append(escapes(uri.getRawUserInfo())).append('@');
            }
            text.append(uri.getHost().toLowerCase(Locale.ROOT));
            if (uri.getPort() >= 0) {
                text.append(':').append(uri.getPort());
            }
        } else if (uri.getRawAuthority() != null) {
            text.append("//").append(escapes(uri.getRawAuthority()));
        } else if (uri.getRawPath().startsWith("//")
                || (uri.isAbsolute() && uri.getRawPath().isEmpty())) {
            text.append("//"); // the rest would parse differently without it
        }
    }

    private static String escapes(String raw) {
        return raw.indexOf('%') < 0
                ? raw
                : ESCAPE.matcher(raw).replaceAll(match -> match.group().toUpperCase(Locale.ROOT));
    }
}
