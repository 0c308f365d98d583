import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Answers only the Redis commands that writer.sh sends, whose keys and values are ASCII words.
 *
 * @param write takes a key and a command for {@link Store}
 * @param read takes a key
 */
record RedisPort(
        BiFunction<String, String, CompletableFuture<String>> write,
        Function<String, CompletableFuture<String>> read) {
    void accept(ServerSocket listener) throws IOException {
        while (true) {
            Socket socket = listener.accept();
            new Thread(() -> serve(socket)).start();
        }
    }

    private void serve(Socket socket) {
        var charset = StandardCharsets.US_ASCII;
        try (socket) {
            var in = new BufferedReader(new InputStreamReader(socket.getInputStream(), charset));
            for (String header = in.readLine(); header != null; header = in.readLine()) {
                List<String> words = new ArrayList<>();
                for (int left = Integer.parseInt(header.substring(1)); left > 0; left--) {
                    in.readLine(); // the word's length
                    words.add(in.readLine());
                }
                String reply = answer(words.get(0), words.subList(1, words.size()));
                socket.getOutputStream().write((reply + "\r\n").getBytes(charset));
            }
        } catch (IOException e) {
            // The writer has timed out, and counts the write as unacknowledged.
        }
    }

    private String answer(String command, List<String> words) {
        try {
            return switch (command) {
                case "set" -> "+" + write.apply(words.get(0), String.join(" ", words)).join();
                case "get" -> "+" + get(words.get(0));
                case "exists" -> get(words.get(0)).isEmpty() ? ":0" : ":1";
                case "mget" ->
                        words.stream()
                                .map(key -> "\r\n+" + get(key))
                                .collect(Collectors.joining("", "*" + words.size(), ""));
                default -> "-ERR unknown command";
            };
        } catch (CompletionException e) {
            return "-ERR " + e.getCause();
        }
    }

    private String get(String key) {
        return read.apply(key).join();
    }
}
