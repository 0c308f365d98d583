package dev.lockstep.raft.harness.history;

import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.gson.stream.JsonWriter;
import dev.lockstep.raft.testkit.check.Operation.Outcome;
import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Converts between a call and its line in a history file. */
final class CallJson {
    private CallJson() {}

    static String format(Call call) throws IOException {
        StringWriter line = new StringWriter(256);
        try (JsonWriter json = new JsonWriter(line)) {
            json.beginObject();
            json.name("client").value(call.client());
            json.name("node").value(call.node());
            json.name("start").value(call.startNanos());
            json.name("end").value(call.endNanos());
            json.name("workload").value(call.request().workload());
            json.name("key").value(call.request().key());
            json.name("f").value(call.request().function());
            if (!call.request().arguments().isEmpty()) {
                json.name("args").beginArray();
                for (String argument : call.request().arguments()) {
                    json.value(argument);
                }
                json.endArray();
            }
            json.name("outcome").value(name(call.response().outcome()));
            json.name("value").value(call.response().value());
            if (call.finalRead()) {
                json.name("final").value(true);
            }
            json.endObject();
        }
        return line.toString();
    }

    /** Parses a line, or throws {@link IllegalArgumentException}. Ignores unknown fields. */
    static Call parse(String line) {
        Map<String, String> fields = new HashMap<>();
        List<String> arguments = new ArrayList<>();
        boolean finalRead = false;
        JsonReader json = new JsonReader(new StringReader(line));
        json.setStrictness(Strictness.STRICT);
        try {
            json.beginObject();
            while (json.hasNext()) {
                String name = json.nextName();
                switch (name) {
                    case "client",
                            "node",
                            "start",
                            "end",
                            "workload",
                            "key",
                            "f",
                            "outcome",
                            "value" ->
                            fields.put(name, json.nextString());
                    case "args" -> readStrings(json, arguments);
                    case "final" -> finalRead = json.nextBoolean();
                    default -> json.skipValue();
                }
            }
            json.endObject();
            if (json.peek() != JsonToken.END_DOCUMENT) {
                throw new IOException("text follows the object");
            }
        } catch (IOException e) {
            throw new IllegalArgumentException("the line is not one complete JSON object", e);
        } catch (IllegalStateException e) {
            throw new IllegalArgumentException("wrong JSON type at " + json.getPath(), e);
        }
        return new Call(
                (int) number(fields, "client"),
                text(fields, "node"),
                new Request(
                        text(fields, "workload"),
                        text(fields, "key"),
                        text(fields, "f"),
                        arguments),
                new Response(outcome(text(fields, "outcome")), text(fields, "value")),
                number(fields, "start"),
                number(fields, "end"),
                finalRead);
    }

    private static void readStrings(JsonReader json, List<String> into) throws IOException {
        json.beginArray();
        while (json.hasNext()) {
            into.add(json.nextString());
        }
        json.endArray();
    }

    private static String text(Map<String, String> fields, String name) {
        String value = fields.get(name);
        if (value == null) {
            throw new IllegalArgumentException("field '" + name + "' is missing");
        }
        return value;
    }

    private static long number(Map<String, String> fields, String name) {
        try {
            return Long.parseLong(text(fields, name));
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException("field '" + name + "' must be an integer", e);
        }
    }

    private static String name(Outcome outcome) {
        return switch (outcome) {
            case OK -> "ok";
            case FAILED -> "fail";
            case UNKNOWN -> "unknown";
        };
    }

    private static Outcome outcome(String name) {
        for (Outcome outcome : Outcome.values()) {
            if (name(outcome).equals(name)) {
                return outcome;
            }
        }
        throw new IllegalArgumentException(
                "the outcome must be ok, fail or unknown, not '" + name + "'");
    }
}
