package dev.lockstep.raft.jackson;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URISyntaxException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import javax.tools.ToolProvider;

/**
 * Generates two releases of a state type from a seed, as the classes {@code Old<seed>} and {@code
 * New<seed>} with a nested record {@code State}. The second differs by changes that the manual
 * permits: it moves types, reorders and renames components, widens an {@code int}, makes a
 * component optional, and adds components, subtypes and constants. Added names start with "added".
 */
final class GeneratedTypes {
    private static final List<String> SCALARS =
            List.of(
                    "String",
                    "Long",
                    "java.math.BigDecimal",
                    "UUID",
                    "java.time.Instant",
                    "Double",
                    "Color");

    private final Random random;
    private final StringBuilder before = new StringBuilder();
    private final StringBuilder after = new StringBuilder();
    private int names;

    private GeneratedTypes(long seed) {
        random = new Random(seed * 0x9E3779B97F4A7C15L);
        declare(
                """
                enum Color { RED, GREEN, BLUE }
                record Email(String text) {
                    public boolean equals(Object o) { return o instanceof Email e && e.text.equalsIgnoreCase(text); }
                    public int hashCode() { return text.toLowerCase(Locale.ROOT).hashCode(); }
                }
                record Rank(int z, String a) implements Comparable<Rank> {
                    public int compareTo(Rank o) { return z != o.z ? Integer.compare(z, o.z) : a.compareTo(o.a); }
                }
                """);
        after.insert(after.indexOf("GREEN"), "addedColor, ");
        record("State", "", 3, false);
    }

    /** Compiles the types of all seeds at once. */
    static URLClassLoader compile(long firstSeed, int seeds, Path directory) throws IOException {
        StringBuilder source =
                new StringBuilder(
                        "import java.util.*;\nimport com.fasterxml.jackson.annotation.*;\n");
        for (long seed = firstSeed; seed < firstSeed + seeds; seed++) {
            GeneratedTypes types = new GeneratedTypes(seed);
            source.append(
                    "class Old%d {%n%s}%nclass New%d {%n%s}%n"
                            .formatted(seed, types.before, seed, types.after));
        }
        Path file = Files.writeString(directory.resolve("Generated.java"), source);
        ByteArrayOutputStream errors = new ByteArrayOutputStream();
        String[] arguments = {
            "-proc:none", "-cp", annotationsJar(), "-d", directory.toString(), file.toString()
        };
        if (ToolProvider.getSystemJavaCompiler().run(null, errors, errors, arguments) != 0) {
            throw new AssertionError(errors.toString(StandardCharsets.UTF_8));
        }
        return new URLClassLoader(
                new URL[] {directory.toUri().toURL()}, GeneratedTypes.class.getClassLoader());
    }

    private static String annotationsJar() throws IOException {
        try {
            return Path.of(
                            JsonProperty.class
                                    .getProtectionDomain()
                                    .getCodeSource()
                                    .getLocation()
                                    .toURI())
                    .toString();
        } catch (URISyntaxException e) {
            throw new IOException(e);
        }
    }

    private void declare(String source) {
        before.append(source);
        after.append(source);
    }

    private String pick(List<String> options) {
        return options.get(random.nextInt(options.size()));
    }

    private String record(String name, String supertype, int depth, boolean key) {
        List<String> old = new ArrayList<>();
        List<String> changed = new ArrayList<>();
        StringBuilder constructor = new StringBuilder();
        for (int i = random.nextInt(1, 4) + (name.equals("State") ? 2 : 0); i > 0; i--) {
            String component = "c" + names++;
            int kind = random.nextInt(10);
            String type = kind == 0 ? "int" : key ? key(depth - 1) : type(depth - 1);
            if (kind == 1) {
                type = "Optional<" + type + ">";
            }
            old.add(type + " " + component);
            if (kind == 0) {
                changed.add("long " + component);
            } else if (kind == 2 && !key && !type.contains("<")) {
                changed.add("Optional<" + type + "> " + component);
            } else if (kind == 3) {
                changed.add(
                        "@JsonProperty(\"%s\") %s %s_renamed"
                                .formatted(component, type, component));
            } else {
                changed.add(type + " " + component);
                if (kind == 4 && type.startsWith("List<")) {
                    constructor.append("%s = new ArrayList<>(%s);".formatted(component, component));
                }
            }
        }
        for (int i = key ? 0 : random.nextInt(3); i > 0; i--) {
            String type =
                    pick(
                            List.of(
                                    "long",
                                    "Optional<String>",
                                    "List<Long>",
                                    "Set<Rank>",
                                    "Map<String, Long>",
                                    "LinkedHashSet<String>"));
            changed.add(type + " added" + names++);
        }
        Collections.shuffle(changed, random);
        String form = "record %s(%s)%s { %s { %s } }%n";
        before.append(form.formatted(name, String.join(", ", old), supertype, name, constructor));
        after.append(
                form.formatted(name, String.join(", ", changed), supertype, name, constructor));
        return name;
    }

    private String sealed(int depth, boolean key) {
        String name = "S" + names++;
        declare("sealed interface " + name + " {}\n");
        record("R" + names++, " implements " + name, depth, key);
        record("R" + names++, " implements " + name, depth, key);
        after.append("record added%s() implements %s {}%n".formatted(name, name));
        return name;
    }

    private String key(int depth) {
        return switch (depth <= 0 ? 0 : random.nextInt(7)) {
            case 1, 2 -> record("R" + names++, "", depth, true);
            case 3 -> sealed(depth, true);
            case 4 -> "List<" + pick(List.of("Email", "String")) + ">";
            case 5 -> "Rank";
            default -> pick(SCALARS);
        };
    }

    private String type(int depth) {
        String sortable = pick(List.of("String", "Rank", "Long"));
        return switch (depth < 0 ? 0 : random.nextInt(12)) {
            case 1, 2 -> record("R" + names++, "", depth, false);
            case 3 -> sealed(depth, false);
            case 4, 5 -> pick(List.of("List", "List", "Deque")) + "<" + type(depth - 1) + ">";
            case 6, 7 -> pick(List.of("Set", "Set", "LinkedHashSet")) + "<" + key(2) + ">";
            case 8, 9 ->
                    pick(List.of("Map", "Map", "LinkedHashMap"))
                            + "<"
                            + key(2)
                            + ", "
                            + type(depth - 1)
                            + ">";
            case 10 -> "SortedMap<" + sortable + ", " + type(depth - 1) + ">";
            default -> pick(SCALARS);
        };
    }
}
