import java.io.IOException;
import java.lang.module.ModuleDescriptor;
import java.lang.reflect.Member;
import java.lang.reflect.Modifier;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Tells a release's public API from its internals. */
final class ReleasedApi {
    /** The release's checkout. */
    static final Path ROOT = Path.of(System.getProperty("released.root"));

    /** A class and perhaps a member, as the JVM names them when it cannot link. */
    private static final Pattern TARGET =
            Pattern.compile("(dev[./]lockstep(?:[./][a-z]+)*[./][A-Z][\\w$]*)(?:\\.([\\w<>$]+))?");

    private final Set<String> unexported = new HashSet<>();
    private final ClassLoader released;

    /** Reads the compiled release of which {@code module} is a directory. */
    ReleasedApi(Path module) throws IOException {
        List<URL> path = new ArrayList<>();
        for (String folder : System.getProperty("released.modules").split(",")) {
            Path classes = ROOT.resolve(folder).resolve("target/classes");
            path.add(classes.toUri().toURL());
            Path descriptor = classes.resolve("module-info.class");
            if (Files.exists(descriptor)) {
                classesIn(classes).forEach(name -> unexported.add(packageOf(name)));
                ModuleDescriptor.read(ByteBuffer.wrap(Files.readAllBytes(descriptor)))
                        .exports()
                        .stream()
                        .filter(exported -> !exported.isQualified())
                        .forEach(exported -> unexported.remove(exported.source()));
            }
        }
        for (String library :
                Files.readString(module.resolve("target/released-tests.path")).split(":")) {
            path.add(Path.of(library).toUri().toURL());
        }
        released =
                new URLClassLoader(path.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
    }

    boolean isInUnexportedPackage(String className) {
        return unexported.contains(packageOf(className));
    }

    /**
     * Returns whether the failure, or a cause, says that an internal class or member no longer
     * links.
     */
    boolean isChangedInternal(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof LinkageError && isInternal(String.valueOf(cause.getMessage()))) {
                return true;
            }
        }
        return false;
    }

    private boolean isInternal(String message) {
        Matcher target = TARGET.matcher(message);
        String className = null;
        String member = null;
        // The caller or a return type may come first. Take the name with a member, or else the
        // last.
        while (target.find() && member == null) {
            className = target.group(1).replace('/', '.');
            member = target.group(2);
        }
        if (className == null) {
            return false;
        }
        try {
            Class<?> type = released.loadClass(className);
            return isInUnexportedPackage(className)
                    || !Modifier.isPublic(type.getModifiers())
                    || (member != null
                            && !hasPublicMember(
                                    type, member.equals("<init>") ? className : member));
        } catch (ClassNotFoundException e) {
            return false; // A test's class or one of today's.
        }
    }

    private static boolean hasPublicMember(Class<?> type, String name) {
        return Stream.<Member[]>of(
                        type.getMethods(),
                        type.getFields(),
                        type.getDeclaredMethods(),
                        type.getDeclaredConstructors())
                .flatMap(Stream::of)
                .filter(
                        member ->
                                (member.getModifiers() & (Modifier.PUBLIC | Modifier.PROTECTED))
                                        != 0)
                .anyMatch(member -> member.getName().equals(name));
    }

    static List<String> classesIn(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.map(file -> directory.relativize(file).toString())
                    .filter(name -> name.endsWith(".class") && !name.endsWith("-info.class"))
                    .map(name -> name.replaceFirst("\\.class$", "").replace('/', '.'))
                    .sorted()
                    .toList();
        }
    }

    private static String packageOf(String className) {
        return className.substring(0, Math.max(0, className.lastIndexOf('.')));
    }
}
