package dev.lockstep.raft.testkit.upgrade;

import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.upgrade.UpgradeCheck.PreviousRelease;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Constructor;
import java.net.MalformedURLException;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Loads an application's previous release, whose classes hide those of the current one. */
final class ReleasedJar extends URLClassLoader {
    /** A jar may bundle these, but both releases must agree on the classes that Lockstep uses. */
    private static final List<String> SHARED =
            List.of(
                    "java.",
                    "dev.lockstep.raft.",
                    "com.fasterxml.jackson.",
                    "kotlin.",
                    "org.rocksdb.",
                    "org.slf4j.");

    private final Path jar;
    private final List<Path> stores = new ArrayList<>();

    ReleasedJar(Path jar, ClassLoader current) {
        super(urlsOf(jar), current);
        this.jar = jar;
    }

    private static URL[] urlsOf(Path jar) {
        if (!Files.exists(jar)) {
            throw new IllegalArgumentException(
                    jar.toAbsolutePath()
                            + " does not exist. Let the build copy the previous release's jar there");
        }
        try {
            URL plain = jar.toUri().toURL();
            return Files.isDirectory(jar)
                    ? new URL[] {plain}
                    : new URL[] {plain, URI.create("jar:" + plain + "!/BOOT-INF/classes/").toURL()};
        } catch (MalformedURLException e) {
            throw new IllegalArgumentException("cannot load classes from " + jar, e);
        }
    }

    private boolean has(String type) {
        return SHARED.stream().noneMatch(type::startsWith)
                && findResource(type.replace('.', '/') + ".class") != null;
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        synchronized (getClassLoadingLock(name)) {
            Class<?> loaded = findLoadedClass(name);
            if (loaded != null) {
                return loaded;
            }
            return has(name) ? findClass(name) : super.loadClass(name, resolve);
        }
    }

    /** Lockstep reads the class files of records, which must be those of this release. */
    @Override
    public URL getResource(String name) {
        URL own = findResource(name);
        return own != null ? own : super.getResource(name);
    }

    Supplier<StateMachine> factoryOf(String type) {
        if (!has(type)) {
            throw new IllegalArgumentException(
                    jar
                            + " has no class "
                            + type
                            + ". If it had another name, use rollFrom(jar, previous)");
        }
        return factoryOf(classes -> create(classes.loadClass(type)));
    }

    private StateMachine create(Class<?> type) throws ReflectiveOperationException {
        for (List<Class<?>> wanted : List.of(List.<Class<?>>of(), List.<Class<?>>of(Path.class))) {
            for (Constructor<?> constructor : type.getDeclaredConstructors()) {
                if (List.of(constructor.getParameterTypes()).equals(wanted)) {
                    constructor.setAccessible(true);
                    return (StateMachine)
                            (wanted.isEmpty()
                                    ? constructor.newInstance()
                                    : constructor.newInstance(newStore()));
                }
            }
        }
        throw new NoSuchMethodException(
                type.getName()
                        + " has no constructor that takes nothing or a Path. Create it with rollFrom(jar, previous)");
    }

    Supplier<StateMachine> factoryOf(PreviousRelease previous) {
        return () -> {
            try {
                return previous.create(this);
            } catch (ReflectiveOperationException e) {
                throw new IllegalArgumentException(
                        "cannot create the state machine of " + jar + ": " + e, e);
            }
        };
    }

    private Path newStore() {
        try {
            stores.add(Files.createTempDirectory("lockstep-store-"));
            return stores.getLast();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        try {
            super.close();
            for (Path store : stores) {
                try (Stream<Path> files = Files.walk(store)) {
                    for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                        Files.delete(file);
                    }
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
