package dev.lockstep.compatibility;

import static java.util.stream.Collectors.toSet;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javassist.CtClass;
import javassist.CtConstructor;
import javassist.CtMember;
import javassist.Modifier;

/**
 * The API that the release's manual shows or reaches.
 *
 * <p>A type is shown if an example imports it or a page names it in code. A member of such a type
 * is shown if any page has its name, which errs towards keeping it. Enum constants, record
 * components and the abstract methods of shown types count too. Supertypes and the types in the
 * signatures of those members are reached. {@link ReleasedExamplesIT} covers the members that only
 * an example uses.
 */
final class ManualApi {
    private final Map<String, CtClass> exported;
    private final List<Set<String>> pages = new ArrayList<>();
    private final Set<String> words = new HashSet<>();
    private final Set<String> constructed = new HashSet<>();
    private final Set<String> shown = new HashSet<>();
    private final Set<String> reached = new HashSet<>();

    /** Takes the release's source tree, and its exported types by their binary names. */
    ManualApi(Path root, Map<String, CtClass> exported) throws IOException {
        this.exported = exported;
        Set<String> imports = new HashSet<>();
        try (Stream<Path> files = Files.walk(root)) {
            for (Path file : files.toList()) {
                String name = root.relativize(file).toString();
                if (name.matches("examples/\\w+/src/.*\\.java")) {
                    imports.addAll(Text.matches(Files.readString(file), "import (dev\\.[\\w.]+);"));
                } else if (name.matches(
                                "((examples/\\w+/|deploy/.*)?README|docs/(?!internals/).*)\\.md")
                        && !name.endsWith("earlier-releases.md")) {
                    readPage(Files.readString(file));
                }
            }
        }
        findShownTypes(imports);
        shown.forEach(this::reach);
    }

    boolean has(CtClass type) {
        return reached.contains(type.getName());
    }

    boolean has(CtMember member) {
        CtClass type = member.getDeclaringClass();
        int modifiers = member.getModifiers();
        if (!has(type) || !(Modifier.isPublic(modifiers) || Modifier.isProtected(modifiers))) {
            return false;
        }
        if (member instanceof CtConstructor) {
            return constructed.contains(nameOf(type.getName()).replaceAll(".*\\.", ""));
        }
        return words.contains(member.getName())
                || Modifier.isEnum(modifiers)
                || isComponent(member)
                || Modifier.isAbstract(modifiers) && shown.contains(type.getName());
    }

    /** Returns a type's name without its package, such as {@code RaftHost.Builder}. */
    static String nameOf(String binaryName) {
        return binaryName.replaceAll(".*[./]", "").replace('$', '.');
    }

    /** Returns the binary names of the library's types in a member's signature. */
    static List<String> typesIn(CtMember member) {
        String signature = member.getSignature() + member.getGenericSignature();
        return Text.matches(signature.replace('/', '.'), "L(dev\\.lockstep\\.[\\w.$]+)");
    }

    private void readPage(String page) {
        String code =
                String.join(
                        "\n",
                        Text.matches(page, "(?s)(```.*?```|`[^`]+`|\\[[A-Z][a-z]+[A-Z]\\w*]\\()"));
        pages.add(Set.copyOf(Text.matches(code, "(\\w+)")));
        words.addAll(pages.get(pages.size() - 1));
        constructed.addAll(Text.matches(code, "new (?:\\w+\\.)*(\\w+)[<(]"));
        // A key such as max-sessions stands for a builder's method.
        Pattern hyphen = Pattern.compile("-(.)");
        for (String key : Text.matches(code, "([a-z]+(?:-[a-z]+)+)")) {
            words.add(hyphen.matcher(key).replaceAll(m -> m.group(1).toUpperCase(Locale.ROOT)));
        }
    }

    /** Of several types with one name, a page means those that the examples import. */
    private void findShownTypes(Set<String> imports) {
        exported.keySet().stream()
                .filter(type -> imports.contains(type.replace('$', '.')))
                .forEach(shown::add);
        Set<String> taken = shown.stream().map(ManualApi::nameOf).collect(toSet());
        for (String type : exported.keySet()) {
            List<String> parts = List.of(nameOf(type).split("\\."));
            if (!taken.contains(nameOf(type))
                    && pages.stream().anyMatch(page -> page.containsAll(parts))) {
                shown.add(type);
            }
        }
    }

    private void reach(String name) {
        CtClass type = exported.get(name);
        if (type == null || !reached.add(name)) {
            return;
        }
        reach(type.getClassFile2().getSuperclass());
        Stream.of(type.getClassFile2().getInterfaces()).forEach(this::reach);
        reach(name.replaceFirst("\\$\\w+$", ""));
        Stream.concat(Stream.of(type.getDeclaredBehaviors()), Stream.of(type.getDeclaredFields()))
                .filter(this::has)
                .forEach(member -> typesIn(member).forEach(this::reach));
        if (isSealed(type)) {
            exported.values().stream()
                    .filter(
                            each ->
                                    List.of(each.getClassFile2().getInterfaces()).contains(name)
                                            || each.getClassFile2().getSuperclass().equals(name))
                    .forEach(each -> reach(each.getName()));
        }
    }

    static boolean isSealed(CtClass type) {
        return type.getAttribute("PermittedSubclasses") != null;
    }

    private static boolean isComponent(CtMember member) {
        CtClass type = member.getDeclaringClass();
        return type.getAttribute("Record") != null
                && Stream.of(type.getDeclaredFields())
                        .filter(field -> !Modifier.isStatic(field.getModifiers()))
                        .anyMatch(
                                field ->
                                        field.getName().equals(member.getName())
                                                && member.getSignature()
                                                        .equals("()" + field.getSignature()));
    }
}
