package dev.lockstep.raft.testkit.upgrade;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.PublishedEvent;
import dev.lockstep.raft.testkit.diagnosis.Output;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The behavior of one release: commands applied to a new instance, then queries, a snapshot, and
 * further commands. Users commit these files, so every later testkit must read this format:
 *
 * <pre>
 * lockstep-recording 1
 * [format NAME DESCRIPTION]...
 * command COMMAND RESULT [TOPIC DATA]...
 * query QUERY RESULT
 * snapshot BYTES
 * command COMMAND RESULT [TOPIC DATA]...
 * end
 * </pre>
 *
 * <p>Fields are percent-encoded, and an empty field is a lone {@code %}. A change of line endings
 * or trailing spaces therefore alters no data.
 */
record Recording(
        Map<String, String> formats,
        List<Call> before,
        List<Call> queries,
        Payload snapshot,
        List<Call> after) {
    private static final String HEADER = "lockstep-recording 1";
    private static final String END = "end";

    /** A command or query, and its output. */
    record Call(Payload input, Output output) {}

    String format() {
        StringBuilder text = new StringBuilder(HEADER).append('\n');
        formats.forEach(
                (name, description) ->
                        text.append(
                                "format " + name + " " + escape(Payload.of(description)) + "\n"));
        before.forEach(call -> append(text, "command", call));
        queries.forEach(call -> append(text, "query", call));
        text.append("snapshot ").append(escape(snapshot)).append('\n');
        after.forEach(call -> append(text, "command", call));
        return text.append(END).append('\n').toString();
    }

    /** Reads the result of {@link #format}, or throws {@link IllegalArgumentException}. */
    static Recording parse(String text) {
        List<String> lines = text.strip().lines().map(String::strip).toList();
        require(!lines.isEmpty() && lines.get(0).equals(HEADER), "it must begin with " + HEADER);
        require(lines.get(lines.size() - 1).equals(END), "it is truncated");
        Map<String, String> formats = new TreeMap<>();
        List<Call> before = new ArrayList<>();
        List<Call> queries = new ArrayList<>();
        List<Payload> snapshots = new ArrayList<>();
        List<Call> after = new ArrayList<>();
        for (int i = 1; i < lines.size() - 1; i++) {
            String[] words = lines.get(i).split(" ", -1);
            List<Payload> fields = Arrays.stream(words).skip(1).map(Recording::unescape).toList();
            if (words[0].equals("command") && !fields.isEmpty() && fields.size() % 2 == 0) {
                (snapshots.isEmpty() ? before : after).add(call(fields));
            } else if (words[0].equals("query") && fields.size() == 2) {
                queries.add(call(fields));
            } else if (words[0].equals("format") && fields.size() == 2) {
                formats.put(fields.get(0).asString(), fields.get(1).asString());
            } else {
                require(
                        words[0].equals("snapshot") && fields.size() == 1,
                        "line " + (i + 1) + " is invalid");
                snapshots.add(fields.get(0));
            }
        }
        require(!before.isEmpty() && snapshots.size() == 1, "it needs commands and one snapshot");
        return new Recording(formats, before, queries, snapshots.get(0), after);
    }

    private static Call call(List<Payload> fields) {
        List<PublishedEvent> events = new ArrayList<>();
        for (int i = 2; i < fields.size(); i += 2) {
            events.add(new PublishedEvent(fields.get(i).asString(), fields.get(i + 1)));
        }
        return new Call(fields.get(0), new Output(fields.get(1), events));
    }

    private static void append(StringBuilder text, String kind, Call call) {
        text.append(kind).append(' ').append(escape(call.input()));
        text.append(' ').append(escape(call.output().result()));
        for (PublishedEvent event : call.output().events()) {
            text.append(' ').append(escape(Payload.of(event.topic())));
            text.append(' ').append(escape(event.data()));
        }
        text.append('\n');
    }

    private static String escape(Payload field) {
        StringBuilder text = new StringBuilder();
        for (byte value : field.toByteArray()) {
            if (value > ' ' && value <= '~' && value != '%') {
                text.append((char) value);
            } else {
                text.append('%').append(HexFormat.of().toHexDigits(value));
            }
        }
        return text.isEmpty() ? "%" : text.toString();
    }

    private static Payload unescape(String field) {
        if (field.equals("%")) {
            return Payload.EMPTY;
        }
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        String[] parts = field.split("%", -1);
        bytes.writeBytes(parts[0].getBytes(ISO_8859_1));
        for (int i = 1; i < parts.length; i++) {
            require(parts[i].length() >= 2, "an escape sequence is incomplete");
            bytes.write(HexFormat.fromHexDigits(parts[i], 0, 2));
            bytes.writeBytes(parts[i].substring(2).getBytes(ISO_8859_1));
        }
        return Payload.wrap(bytes.toByteArray());
    }

    private static void require(boolean condition, String problem) {
        if (!condition) {
            throw new IllegalArgumentException(problem);
        }
    }
}
