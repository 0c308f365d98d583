package dev.lockstep.raft.benchmarks.process;

import com.google.gson.Gson;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Callable;

/** The child's side of a {@link ChildJvm}: one line per request and per response. */
public final class RequestLoop {
    /** Sets responses apart from the output of JVM options such as JFR. */
    static final String RESPONSE = "response: ";

    /** Computes the response to a request. */
    @FunctionalInterface
    public interface Handler<T> {
        Object handle(T request) throws Exception;
    }

    private RequestLoop() {}

    /** Like {@link #serveLines}, with requests and responses in JSON. */
    public static <T> void serve(Class<T> requestType, Callable<Handler<T>> startup)
            throws Exception {
        serveLines(
                () -> {
                    Gson gson = new Gson();
                    Handler<T> handler = startup.call();
                    return line -> gson.toJson(handler.handle(gson.fromJson(line, requestType)));
                });
    }

    /**
     * Starts a handler and serves requests. Exits the JVM at the end of input or on a failure. It
     * loads no JSON library, which would count in a measurement of the heap.
     */
    public static void serveLines(Callable<Handler<String>> startup) throws Exception {
        // The measured system's threads would keep the process alive.
        Thread.currentThread()
                .setUncaughtExceptionHandler(
                        (thread, failure) -> {
                            failure.printStackTrace();
                            System.exit(1);
                        });
        // A library that logs to standard output would block when the pipe is full.
        PrintStream out = System.out;
        System.setOut(System.err);
        Handler<String> handler = startup.call();
        out.println(RESPONSE + "ready");
        var in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            out.println(RESPONSE + handler.handle(line));
        }
        System.exit(0);
    }
}
