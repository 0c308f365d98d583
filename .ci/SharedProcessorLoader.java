import java.net.URL;
import java.net.URLClassLoader;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Lets all compilations in one JVM share the classes of their processor path. By default, javac
 * loads Error Prone again for each compilation, so it never runs as optimized code.
 */
public final class SharedProcessorLoader extends ClassLoader {
    private static final Map<String, ClassLoader> BY_PATH = new ConcurrentHashMap<>();

    /** Creates the loader of one compilation. javac calls this if given {@code -XDprocloader}. */
    public SharedProcessorLoader(URL[] path, ClassLoader parent) {
        super(
                BY_PATH.computeIfAbsent(
                        Arrays.toString(path), unused -> new URLClassLoader(path, parent)));
    }
}
