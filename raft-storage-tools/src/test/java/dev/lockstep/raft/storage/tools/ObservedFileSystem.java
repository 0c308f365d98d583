package dev.lockstep.raft.storage.tools;

import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.net.URI;
import java.nio.channels.FileChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.AccessMode;
import java.nio.file.CopyOption;
import java.nio.file.DirectoryStream;
import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.nio.file.WatchService;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.nio.file.spi.FileSystemProvider;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.StreamSupport;

/** The default file system, with a callback before each open, creation, rename and deletion. */
final class ObservedFileSystem extends FileSystem {
    private static final FileSystem REAL = FileSystems.getDefault();

    interface Observer {
        void beforeStep() throws IOException;
    }

    private final Observer observer;
    private final Provider provider = new Provider();

    ObservedFileSystem(Observer observer) {
        this.observer = observer;
    }

    private Path wrap(Path path) {
        return (Path)
                Proxy.newProxyInstance(
                        getClass().getClassLoader(),
                        new Class<?>[] {Path.class},
                        new Wrapper(path));
    }

    private static Path real(Path path) {
        return Proxy.isProxyClass(path.getClass())
                ? ((Wrapper) Proxy.getInvocationHandler(path)).path
                : path;
    }

    private final class Wrapper implements InvocationHandler {
        private final Path path;

        Wrapper(Path path) {
            this.path = path;
        }

        @Override
        public Object invoke(Object self, Method method, Object[] given) throws Throwable {
            if (method.getName().equals("getFileSystem")) {
                return ObservedFileSystem.this;
            }
            Object[] arguments =
                    given == null
                            ? null
                            : Arrays.stream(given)
                                    .map(a -> a instanceof Path p ? real(p) : a)
                                    .toArray();
            try {
                Object result = method.invoke(path, arguments);
                return result instanceof Path other ? wrap(other) : result;
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        }
    }

    @Override
    public FileSystemProvider provider() {
        return provider;
    }

    @Override
    public Path getPath(String first, String... more) {
        return wrap(REAL.getPath(first, more));
    }

    @Override
    public void close() {}

    @Override
    public boolean isOpen() {
        return true;
    }

    @Override
    public boolean isReadOnly() {
        return false;
    }

    @Override
    public String getSeparator() {
        return REAL.getSeparator();
    }

    @Override
    public Iterable<Path> getRootDirectories() {
        return REAL.getRootDirectories();
    }

    @Override
    public Iterable<FileStore> getFileStores() {
        return REAL.getFileStores();
    }

    @Override
    public Set<String> supportedFileAttributeViews() {
        return REAL.supportedFileAttributeViews();
    }

    @Override
    public PathMatcher getPathMatcher(String pattern) {
        throw new UnsupportedOperationException();
    }

    @Override
    public UserPrincipalLookupService getUserPrincipalLookupService() {
        throw new UnsupportedOperationException();
    }

    @Override
    public WatchService newWatchService() {
        throw new UnsupportedOperationException();
    }

    /** Steps are synchronized, so that no name changes while the observer runs. */
    private final class Provider extends FileSystemProvider {
        private final FileSystemProvider files = REAL.provider();

        @Override
        public synchronized FileChannel newFileChannel(
                Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
                throws IOException {
            observer.beforeStep();
            return files.newFileChannel(real(path), options, attributes);
        }

        @Override
        public SeekableByteChannel newByteChannel(
                Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
                throws IOException {
            return newFileChannel(path, options, attributes);
        }

        @Override
        public synchronized void createDirectory(Path path, FileAttribute<?>... attributes)
                throws IOException {
            observer.beforeStep();
            files.createDirectory(real(path), attributes);
        }

        @Override
        public synchronized void delete(Path path) throws IOException {
            observer.beforeStep();
            files.delete(real(path));
        }

        @Override
        public synchronized void copy(Path from, Path to, CopyOption... options)
                throws IOException {
            observer.beforeStep();
            files.copy(real(from), real(to), options);
        }

        @Override
        public synchronized void move(Path from, Path to, CopyOption... options)
                throws IOException {
            observer.beforeStep();
            files.move(real(from), real(to), options);
        }

        @Override
        public DirectoryStream<Path> newDirectoryStream(
                Path path, DirectoryStream.Filter<? super Path> filter) throws IOException {
            try (DirectoryStream<Path> stream = Files.newDirectoryStream(real(path), filter)) {
                List<Path> entries =
                        StreamSupport.stream(stream.spliterator(), false)
                                .map(entry -> wrap(entry))
                                .toList();
                return new DirectoryStream<>() {
                    @Override
                    public Iterator<Path> iterator() {
                        return entries.iterator();
                    }

                    @Override
                    public void close() {}
                };
            }
        }

        @Override
        public String getScheme() {
            return "observed";
        }

        @Override
        public FileSystem newFileSystem(URI uri, Map<String, ?> environment) {
            throw new UnsupportedOperationException();
        }

        @Override
        public FileSystem getFileSystem(URI uri) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Path getPath(URI uri) {
            throw new UnsupportedOperationException();
        }

        @Override
        public boolean isSameFile(Path a, Path b) throws IOException {
            return files.isSameFile(real(a), real(b));
        }

        @Override
        public boolean isHidden(Path path) throws IOException {
            return files.isHidden(real(path));
        }

        @Override
        public FileStore getFileStore(Path path) throws IOException {
            return files.getFileStore(real(path));
        }

        @Override
        public void checkAccess(Path path, AccessMode... modes) throws IOException {
            files.checkAccess(real(path), modes);
        }

        @Override
        public <V extends FileAttributeView> V getFileAttributeView(
                Path path, Class<V> type, LinkOption... options) {
            return files.getFileAttributeView(real(path), type, options);
        }

        @Override
        public <A extends BasicFileAttributes> A readAttributes(
                Path path, Class<A> type, LinkOption... options) throws IOException {
            return files.readAttributes(real(path), type, options);
        }

        @Override
        public Map<String, Object> readAttributes(Path path, String names, LinkOption... options)
                throws IOException {
            return files.readAttributes(real(path), names, options);
        }

        @Override
        public void setAttribute(Path path, String name, Object value, LinkOption... options)
                throws IOException {
            files.setAttribute(real(path), name, value, options);
        }
    }
}
