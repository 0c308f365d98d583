package dev.lockstep.raft.benchmarks.process;

import com.google.gson.Gson;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Callable;

/** The child's side of a {@link ChildJvm}: one line of JSON per request and per response. */
public final class RequestLoop {
    /** Sets responses apart from the output of JVM options such as JFR. */
    static final String RESPONSE = "response: ";

    /** Computes the response to a request. */
    @FunctionalInterface
    public interface Handler<T> {
        Object handle(T request) throws Exception;
    }

    private RequestLoop() {}

    /** Starts a handler and serves requests. Exits the JVM at the end of input or on a failure. */
    public static <T> void serve(Class<T> requestType, Callable<Handler<T>> startup)
            throws Exception {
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
        Gson gson = new Gson();
        Handler<T> handler = startup.call();
        out.println(RESPONSE + gson.toJson("ready"));
        var in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            out.println(RESPONSE + gson.toJson(handler.handle(gson.fromJson(line, requestType))));
        }
        System.exit(0);
    }
}
