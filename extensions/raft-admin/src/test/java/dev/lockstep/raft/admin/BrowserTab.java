package dev.lockstep.raft.admin;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.gson.Gson;
import com.google.gson.JsonObject;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Scanner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A tab of headless Chromium, controlled through the DevTools protocol on a pipe. */
final class BrowserTab implements AutoCloseable {
    private static final Gson GSON = new Gson();
    private static final List<Integer> WIDTHS = List.of(1400, 1024, 390);
    private static final int HEIGHT = 900;
    private static final String OVERFLOWS =
            """
            [...document.querySelectorAll('html, section, .notice, .scroll, td')]
              .filter(e => e.scrollWidth > e.clientWidth + 1)
              .map(e => `${e.localName} in #${e.closest('[id]')?.id}: ${e.scrollWidth} > ${e.clientWidth}`)
              .join('\\n')""";

    private final Process process;
    private final Scanner responses;
    private final Path log;
    private final Map<String, Object> session = new HashMap<>();
    private int lastId;
    private CompletableFuture<?> watchdog = new CompletableFuture<>();

    /** Starts a browser, or skips the test if there is none and none is required. */
    static BrowserTab startOrSkip(Path directory) throws IOException {
        Optional<Path> browser = findBrowser();
        assumeTrue(
                browser.isPresent() || System.getenv("REQUIRE_BROWSER") != null,
                "install Chromium or set CHROME_BIN");
        assertThat(browser).as("Chromium, which REQUIRE_BROWSER requires").isPresent();
        return new BrowserTab(browser.orElseThrow(), directory);
    }

    /** Returns the browser that {@code CHROME_BIN} names, or else one on the path. */
    private static Optional<Path> findBrowser() {
        String configured = System.getenv("CHROME_BIN");
        if (configured != null) {
            return Optional.of(Path.of(configured));
        }
        return Pattern.compile(File.pathSeparator)
                .splitAsStream(System.getenv().getOrDefault("PATH", ""))
                .flatMap(
                        directory ->
                                Stream.of("google-chrome", "chromium", "chromium-browser")
                                        .map(name -> Path.of(directory, name)))
                .filter(Files::isExecutable)
                .findFirst();
    }

    private BrowserTab(Path browser, Path directory) throws IOException {
        // The protocol uses file descriptors 3 and 4, which ProcessBuilder cannot set up.
        List<String> command =
                new ArrayList<>(
                        List.of(
                                "sh",
                                "-c",
                                "exec \"$0\" \"$@\" 3<&0 4>&1 1>&2",
                                browser.toString(),
                                "--headless",
                                "--disable-gpu",
                                "--disable-quic",
                                "--no-first-run",
                                "--disable-background-networking",
                                "--disable-component-update",
                                "--disable-sync",
                                "--no-proxy-server",
                                "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
                                "--user-data-dir=" + directory.resolve("profile"),
                                "--remote-debugging-pipe",
                                "--no-startup-window"));
        if ("root".equals(System.getProperty("user.name"))) {
            command.add("--no-sandbox"); // Chromium does not start as root otherwise
        }
        log = directory.resolve("browser.log");
        process = new ProcessBuilder(command).redirectError(log.toFile()).start();
        responses = new Scanner(process.getInputStream(), UTF_8).useDelimiter("\0");
    }

    /** Opens a page in place of the previous one. Its timers run five times as fast. */
    void open(String url) throws IOException {
        // A test's timeout cannot interrupt a read from a browser that hangs.
        watchdog.cancel(false);
        watchdog =
                CompletableFuture.runAsync(
                        this::close, CompletableFuture.delayedExecutor(2, TimeUnit.MINUTES));
        if (session.isEmpty()) {
            attach();
        }
        resize(WIDTHS.get(0), HEIGHT);
        call("Page.navigate", Map.of("url", url));
    }

    private void attach() throws IOException {
        JsonObject target = call("Target.createTarget", Map.of("url", "about:blank"));
        JsonObject attached =
                call(
                        "Target.attachToTarget",
                        Map.of("targetId", target.get("targetId"), "flatten", true));
        session.put("sessionId", attached.get("sessionId"));
        call("Page.enable", Map.of());
        call(
                "Page.addScriptToEvaluateOnNewDocument",
                Map.of(
                        "source",
                        "{ const real = setTimeout; setTimeout = (run, millis) => real(run, millis / 5); }"));
    }

    /** Returns whether the whole element is within the window, and nothing covers its center. */
    boolean isInView(String selector) throws IOException {
        return Boolean.parseBoolean(
                evaluate(
                        """
                        (e => (({ top, bottom, left, width, height }) => top > -1 && bottom < innerHeight + 1
                          && e.contains(document.elementFromPoint(left + width / 2, top + height / 2))
                        )(e.getBoundingClientRect()))(document.querySelector('%s'))"""
                                .formatted(selector)));
    }

    /** Describes each element that is wider than its box or the window, at each usual width. */
    List<String> overflows() throws IOException {
        List<String> found = new ArrayList<>();
        for (int width : WIDTHS) {
            resize(width, HEIGHT);
            evaluate("dispatchEvent(new Event('resize'))");
            evaluate(OVERFLOWS).lines().forEach(line -> found.add(width + " px: " + line));
        }
        resize(WIDTHS.get(0), HEIGHT);
        return found;
    }

    /**
     * Passes each further API call through two JavaScript functions, in place of earlier ones. The
     * second receives the response's text and the URL.
     */
    void intercept(String editUrl, String editResponse) throws IOException {
        evaluate(
                """
                (window.realFetch ??= fetch, window.fetch = async (url, request) => {
                  const response = await realFetch((%s)(url), request);
                  return new Response((%s)(await response.text(), url), response);
                })"""
                        .formatted(editUrl, editResponse));
    }

    void resize(int width, int height) throws IOException {
        call(
                "Emulation.setDeviceMetricsOverride",
                Map.of("width", width, "height", height, "deviceScaleFactor", 1, "mobile", false));
    }

    /** Returns the rendered text of all matching elements, separated by commas. */
    String text(String selector) throws IOException {
        return evaluate("[...document.querySelectorAll('" + selector + "')].map(e => e.innerText)");
    }

    void click(String selector) throws IOException {
        evaluate("document.querySelector('" + selector + "').click()");
    }

    void type(String selector, String text) throws IOException {
        evaluate("document.querySelector('" + selector + "').focus()");
        call("Input.insertText", Map.of("text", text));
    }

    /** Replaces the text of a field as a paste does, without the system's clipboard. */
    void paste(String selector, String text) throws IOException {
        evaluate(
                """
                (e => {
                  e.focus();
                  e.value = %s;
                  e.dispatchEvent(new InputEvent('input', { inputType: 'insertFromPaste' }));
                })(document.querySelector('%s'))"""
                        .formatted(GSON.toJson(text), selector));
    }

    enum Key {
        TAB("Tab", 9, 0),
        SHIFT_TAB("Tab", 9, 8),
        ESCAPE("Escape", 27, 0);

        private final String domName;
        private final int code;
        private final int modifiers;

        Key(String domName, int code, int modifiers) {
            this.domName = domName;
            this.code = code;
            this.modifiers = modifiers;
        }
    }

    void press(Key key) throws IOException {
        for (String type : List.of("rawKeyDown", "keyUp")) {
            call(
                    "Input.dispatchKeyEvent",
                    Map.of(
                            "type",
                            type,
                            "key",
                            key.domName,
                            "windowsVirtualKeyCode",
                            key.code,
                            "modifiers",
                            key.modifiers));
        }
    }

    /** Answers all further confirmation dialogs. */
    void confirm(boolean answer) throws IOException {
        evaluate("window.confirm = () => " + answer);
    }

    String evaluate(String expression) throws IOException {
        return call("Runtime.evaluate", Map.of("expression", "String(" + expression + ")"))
                .getAsJsonObject("result")
                .get("value")
                .getAsString();
    }

    private JsonObject call(String method, Map<String, ?> parameters) throws IOException {
        Map<String, Object> request = new HashMap<>(session);
        request.putAll(Map.of("id", ++lastId, "method", method, "params", parameters));
        process.getOutputStream().write((GSON.toJson(request) + "\0").getBytes(UTF_8));
        process.getOutputStream().flush();
        while (responses.hasNext()) {
            JsonObject response = GSON.fromJson(responses.next(), JsonObject.class);
            if (response.has("id") && response.get("id").getAsInt() == lastId) {
                JsonObject result = response.getAsJsonObject("result");
                if (result == null || result.has("exceptionDetails")) {
                    throw new IOException(request + " failed: " + response);
                }
                return result;
            }
        }
        throw new IOException("Chromium exited: " + Files.readString(log));
    }

    @Override
    public void close() {
        if (process.isAlive()) {
            List<ProcessHandle> children = process.descendants().toList();
            process.toHandle().destroyForcibly();
            children.forEach(ProcessHandle::destroyForcibly);
            process.onExit().join();
        }
    }
}
