package dev.lockstep.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.yaml.snakeyaml.Yaml;

/**
 * Compares the Helm chart's defaults and schema with those of the release, apart from {@link
 * Breaks}. deploy/helm/test/run also upgrades the release's chart with Helm.
 */
class ChartValuesIT {
    private static final String VALUES = "deploy/helm/lockstep/values.yaml";
    private static final String SCHEMA = "deploy/helm/lockstep/values.schema.json";

    /** The keywords that do not restrict a value themselves. */
    private static final Set<String> UNRESTRICTING =
            Set.of("$schema", "definitions", "description", "title", "properties");

    @Test
    void valuesKeepTheirDefaultsAndAreStillAccepted() throws Exception {
        Map<String, Object> released = defaults(Release.source());
        assertThat(released)
                .containsEntry("/tls/certManager/duration", "2160h")
                .containsEntry("/config", Map.of());
        released.entrySet().removeAll(defaults(Breaks.ROOT).entrySet());
        List<String> changes = new ArrayList<>(released.keySet());
        changes.addAll(restrictions(text(Release.source(), SCHEMA), text(Breaks.ROOT, SCHEMA)));

        Breaks.assertListed(
                Breaks.Kind.CHART,
                changes.stream()
                        .map(change -> change.replaceAll("^/|[: ].*", "").replace('/', '.'))
                        .toList());
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    "perNode": {                | "perPod": {                   | /tls/perNode is gone
                    "minimum": 25               | "minimum": 30                 | /terminationGracePeriodSeconds: minimum
                    "maximum": 65535            | "maximum": 32767              | /admin/port: maximum
                    "preferred", "none"         | "none"                        | /zoneSpread: enum
                    "tls", "service.tlsSecret"  | "tls"                         | /removedSecurity/items: enum
                    "string", "number",         | "string",                     | /config/additionalProperties: type
                    *[smhd]$                    | *[hd]$                        | /backups/interval: pattern
                    ["port", "existingSecret"]  | ["port", "tls"]               | /admin: required
                    "javaOptions": {            | "javaOptions": {"maxLength": 9, | /javaOptions: maxLength
                    "resources": {              | "resources": {"properties": {"limits": {}}, | /resources/limits was unrestricted
                    """)
    void narrowerSchemaIsDetected(String from, String to, String finding) throws Exception {
        String released = text(Release.source(), SCHEMA);
        assertThat(restrictions(released, released.replace(from, to))).contains(finding);
    }

    private static String text(Path root, String file) throws IOException {
        return Files.readString(root.resolve(file));
    }

    private static Map<String, Object> defaults(Path root) throws IOException {
        Map<String, Object> leaves = new TreeMap<>();
        flatten("", new Yaml().load(text(root, VALUES)), leaves);
        return leaves;
    }

    private static void flatten(String path, Object value, Map<String, Object> leaves) {
        if (value instanceof Map<?, ?> map && !map.isEmpty()) {
            map.forEach((key, child) -> flatten(path + "/" + key, child, leaves));
        } else {
            leaves.put(path, value);
        }
    }

    /** Returns each place where the second schema may refuse a value that the first accepts. */
    private static List<String> restrictions(String before, String after) {
        List<String> found = new ArrayList<>();
        compare("", schema(before), schema(after), found);
        return found;
    }

    private static void compare(String path, Map<?, ?> old, Map<?, ?> now, List<String> found) {
        Map<?, ?> oldProperties = child(old, "properties");
        Map<?, ?> properties = child(now, "properties");
        for (Object name : oldProperties.keySet()) {
            if (properties.containsKey(name)) {
                compare(
                        path + "/" + name,
                        child(oldProperties, name),
                        child(properties, name),
                        found);
            } else {
                found.add(path + "/" + name + " is gone");
            }
        }
        if (!Objects.equals(old.get("additionalProperties"), false)) {
            properties.keySet().stream()
                    .filter(name -> !oldProperties.containsKey(name))
                    .forEach(name -> found.add(path + "/" + name + " was unrestricted"));
        }
        now.forEach(
                (keyword, rule) -> {
                    Object oldRule = old.get(keyword);
                    if (UNRESTRICTING.contains(keyword)) {
                        return;
                    }
                    if (oldRule instanceof Map<?, ?> from && rule instanceof Map<?, ?> to) {
                        compare(path + "/" + keyword, from, to, found);
                    } else if (oldRule == null || !isAsWide(keyword.toString(), oldRule, rule)) {
                        found.add(path + ": " + keyword);
                    }
                });
    }

    /** No value may become required, because {@code --reuse-values} ignores new defaults. */
    private static boolean isAsWide(String keyword, Object old, Object now) {
        return switch (keyword) {
            case "enum", "type" -> list(now).containsAll(list(old));
            case "required" -> list(old).containsAll(list(now));
            case "minimum", "minLength" -> (Integer) now <= (Integer) old;
            case "maximum", "maxLength" -> (Integer) now >= (Integer) old;
            default -> now.equals(old);
        };
    }

    private static Map<?, ?> schema(String json) {
        Map<?, ?> root = new Yaml().load(json);
        return (Map<?, ?>) inline(root, child(root, "definitions"));
    }

    /** Replaces each reference with its definition. */
    private static Object inline(Object node, Map<?, ?> definitions) {
        if (!(node instanceof Map<?, ?> map)) {
            return node;
        }
        if (map.get("$ref") instanceof String target) {
            return inline(definitions.get(target.replace("#/definitions/", "")), definitions);
        }
        Map<Object, Object> inlined = new TreeMap<>();
        map.forEach((key, value) -> inlined.put(key, inline(value, definitions)));
        return inlined;
    }

    private static Map<?, ?> child(Map<?, ?> parent, Object key) {
        return parent.get(key) instanceof Map<?, ?> map ? map : Map.of();
    }

    private static List<?> list(Object value) {
        return value instanceof List<?> list ? list : List.of(value);
    }
}
