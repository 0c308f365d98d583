package dev.lockstep.raft.admin.http;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import dev.lockstep.raft.admin.api.ApiError;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** A response, which is either in memory or streamed. */
public final class Response {
    private static final Gson GSON = new GsonBuilder().disableHtmlEscaping().create();
    private static final String CONTENT_POLICY =
            "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self';"
                    + " connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

    final int status;
    final byte[] bytes;
    final @Nullable Body stream;
    private final String type;
    private final long length;

    /** A streamed body. The server closes it whether or not it is sent. */
    public interface Body {
        /** Writes the body on a thread that may block. */
        void writeTo(OutputStream out) throws IOException;

        void close();
    }

    private Response(int status, String type, byte[] bytes, long length, @Nullable Body stream) {
        this.status = status;
        this.type = type;
        this.bytes = bytes;
        this.length = length;
        this.stream = stream;
    }

    public static Response of(int status, String type, byte[] bytes) {
        return new Response(status, type, bytes, bytes.length, null);
    }

    public static Response text(int status, String text) {
        return of(status, "text/plain; charset=utf-8", text.getBytes(StandardCharsets.UTF_8));
    }

    public static Response json(int status, Object value) {
        return of(status, "application/json", GSON.toJson(value).getBytes(StandardCharsets.UTF_8));
    }

    /** Creates the response to a request that had no effect. */
    public static Response refusal(int status, String code, String message) {
        return json(status, new ApiError(code, message, "NOT_DONE", null));
    }

    static Response unknownOutcome(int status, String code, String message) {
        return json(status, new ApiError(code, message, "UNKNOWN", null));
    }

    /** Creates a streamed response, whose length is negative if it is unknown. */
    public static Response stream(String type, long length, Body body) {
        return new Response(200, type, new byte[0], length, body);
    }

    HttpResponse head() {
        HttpResponse head =
                new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(status));
        head.headers()
                .set("content-type", type)
                .set("connection", "close")
                .set("cache-control", "no-store")
                .set("content-security-policy", CONTENT_POLICY)
                .set("x-content-type-options", "nosniff")
                .set("cross-origin-resource-policy", "same-origin")
                .set("referrer-policy", "no-referrer");
        if (status == 401) {
            head.headers().set("www-authenticate", "Bearer");
        }
        if (length < 0) {
            HttpUtil.setTransferEncodingChunked(head, true);
        } else {
            HttpUtil.setContentLength(head, length);
        }
        return head;
    }
}
