package dev.lockstep.raft.jackson;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.lang.module.ResolvedModule;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.net.URLDecoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.CodeSource;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds and hashes the files that an application's classes can come from. Paths, times and order do
 * not count, so equal builds have equal hashes wherever they are installed. Code that cannot be
 * found has a hash that no other process has. {@link #hash} is thread-safe.
 */
final class CodeFiles {
    /** Names the build, for code that cannot be found. */
    static final String BUILD_PROPERTY = "dev.lockstep.build";

    private static final Logger LOG = LoggerFactory.getLogger(JsonCodecs.class);

    /** An entry of a local archive, as the JDK, Spring Boot and Tomcat write it. */
    private static final Pattern NESTED =
            Pattern.compile("(?:jar:|war:)*(?:file|nested):(.+?)(?:!/|/!|\\*/|\\^/).*");

    /**
     * Files are read once per class loader, because a redeployed application reuses their paths.
     */
    private static final Map<ClassLoader, Loaded> LOADED = new WeakHashMap<>();

    private static final class Loaded {
        final Map<Path, CodeLocation> locations = new HashMap<>();
        final long unknownCode = ThreadLocalRandom.current().nextLong();
        boolean warned;
    }

    private final Set<Long> hashes = new HashSet<>();
    private final Set<Path> paths = new HashSet<>();
    private final Set<ClassLoader> loaders = new HashSet<>();
    private final Set<ModuleLayer> layers = new HashSet<>();

    private CodeFiles() {}

    /** Hashes all code that the classes can use, apart from the JDK. */
    static synchronized long hash(Set<Class<?>> classes) {
        CodeFiles files = new CodeFiles();
        if (!classes.isEmpty()) {
            files.addClassPath();
            files.addLayer(ModuleLayer.boot());
        }
        classes.forEach(type -> files.addLayer(type.getModule().getLayer()));
        classes.forEach(type -> files.addLoader(type.getClassLoader()));
        classes.forEach(files::addSource);
        return files.hashes.stream().mapToLong(Long::longValue).sum();
    }

    /**
     * Adds the class path. The launcher has expanded any wildcards. An empty entry is the working
     * directory.
     */
    private void addClassPath() {
        String classPath = System.getProperty("java.class.path", "");
        if (classPath.isEmpty() && System.getProperty("jdk.module.main") != null) {
            return;
        }
        for (String entry : classPath.split(File.pathSeparator, -1)) {
            File file = new File(entry).getAbsoluteFile();
            if (file.exists()) {
                try { // the JDK resolves links before it follows a manifest
                    addPath(file.getCanonicalFile().toPath(), ClassLoader.getSystemClassLoader());
                } catch (IOException e) {
                    addUnknown(entry + " (" + e + ")", ClassLoader.getSystemClassLoader());
                }
            }
        }
    }

    private void addLayer(@Nullable ModuleLayer layer) {
        if (layer == null || !layers.add(layer)) {
            return;
        }
        layer.parents().forEach(this::addLayer);
        for (ResolvedModule module : layer.configuration().modules()) {
            ClassLoader loader = layer.findLoader(module.name());
            URI location = module.reference().location().orElse(null);
            if (loader == null || isOfJdk(module.name())) {
                continue;
            }
            if (location == null) {
                addUnknown("the module " + module.name(), loader);
            } else if ("jrt".equals(location.getScheme())) { // linked into the runtime image
                addPath(Path.of(location), loader);
            } else {
                addUrl(location.toString(), loader, true);
            }
        }
    }

    private static boolean isOfJdk(String module) {
        return module.startsWith("java.") || module.startsWith("jdk.");
    }

    private void addLoader(@Nullable ClassLoader loader) {
        if (loader == null || !loaders.add(loader)) {
            return;
        }
        addLoader(loader.getParent());
        if (loader instanceof URLClassLoader listing) {
            for (URL url : listing.getURLs()) {
                addUrl(url.toString(), loader, false);
            }
        } else if (!loadsOnlyClassPathOrLayer(loader)) {
            addUnknown("the classes of a " + loader.getClass().getName(), loader);
        }
    }

    private boolean loadsOnlyClassPathOrLayer(ClassLoader loader) {
        String type = loader.getClass().getName();
        return type.startsWith("jdk.internal.loader.ClassLoaders$")
                || (type.equals("jdk.internal.loader.Loader")
                        && layers.stream()
                                .flatMap(layer -> layer.modules().stream())
                                .anyMatch(module -> loader.equals(module.getClassLoader())));
    }

    /** Adds the location of a class, which its loader may not list. */
    private void addSource(Class<?> type) {
        ClassLoader loader = type.getClassLoader();
        if (loader == null || type.getModule().isNamed()) {
            return;
        }
        CodeSource source = type.getProtectionDomain().getCodeSource();
        if (source != null && source.getLocation() != null) {
            addUrl(source.getLocation().toString(), loader, true);
        } else if (type.isRecord()
                || KotlinClasses.isKotlin(type)) { // other classes may be generated proxies
            addUnknown(type.getName(), loader);
        }
    }

    private void addUrl(String url, ClassLoader loader, boolean required) {
        Path path = pathOf(url);
        if (path != null && Files.exists(path)) {
            addPath(path, loader);
        } else if (path == null || required || !url.startsWith("file:")) {
            addUnknown(url, loader);
        }
    }

    /** Returns the local file that a URL names or points into, if it does. */
    private static @Nullable Path pathOf(String url) {
        Matcher nested = NESTED.matcher(url);
        boolean plain = url.startsWith("file:");
        if (!plain && !nested.matches()) {
            return null;
        }
        String path = plain ? url.substring("file:".length()) : nested.group(1);
        path = path.replaceFirst("^//(localhost)?/", "/");
        try {
            // URI would refuse characters that class loaders accept, such as a space.
            return new File(URLDecoder.decode(path.replace("+", "%2B"), UTF_8)).toPath();
        } catch (IllegalArgumentException malformed) {
            return null;
        }
    }

    private void addPath(Path path, ClassLoader loader) {
        if (!paths.add(path.toAbsolutePath().normalize())) {
            return;
        }
        CodeLocation location = loaded(loader).locations.computeIfAbsent(path, CodeLocation::read);
        if (location.problem() != null) {
            addUnknown(path + " (" + location.problem() + ")", loader);
        }
        hashes.add(location.hash());
        location.classPath().forEach(url -> addUrl(url, loader, false));
    }

    private void addUnknown(String code, ClassLoader loader) {
        String build = System.getProperty(BUILD_PROPERTY, "");
        if (!build.isEmpty()) {
            hashes.add(StateDigest.ofText(build));
            return;
        }
        Loaded loaded = loaded(loader);
        hashes.add(loaded.unknownCode);
        if (!loaded.warned) {
            loaded.warned = true;
            LOG.warn(
                    "Cannot read {}, so members cannot tell whether they run the same"
                            + " code. Each of them will decode a command before it enters the log,"
                            + " which adds a round trip per batch. To avoid this, set the system"
                            + " property {} to a value that changes with every build",
                    code,
                    BUILD_PROPERTY);
        }
    }

    private static Loaded loaded(ClassLoader loader) {
        return LOADED.computeIfAbsent(loader, unused -> new Loaded());
    }
}
