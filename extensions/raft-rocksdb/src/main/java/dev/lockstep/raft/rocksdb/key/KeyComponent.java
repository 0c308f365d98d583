package dev.lockstep.raft.rocksdb.key;

import dev.lockstep.raft.spi.RejectedValueException;
import java.lang.reflect.AccessibleObject;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Writes and reads a composite key, or one of its components. Immutable. */
public abstract sealed class KeyComponent {
    /** The key's simple name, and the names of the components that lead here, joined by dots. */
    public final String path;

    final Class<?> type;

    private KeyComponent(String path, Class<?> type) {
        this.path = path;
        this.type = KeyScalar.boxed(type);
    }

    /** Writes a value, and throws {@link IllegalArgumentException} if it has another type. */
    public final void write(KeyWriter out, @Nullable Object value) {
        if (value == null) {
            throw new IllegalArgumentException(path + " is null, which a key cannot hold");
        }
        if (!type.isInstance(value)
                && !(KeyScalar.isInteger(type) && KeyScalar.isInteger(value.getClass()))) {
            throw new IllegalArgumentException(
                    "%s has the type %s, not %s"
                            .formatted(path, type.getTypeName(), value.getClass().getTypeName()));
        }
        writeChecked(out, value);
    }

    abstract void writeChecked(KeyWriter out, Object value);

    public abstract Object read(KeyReader in);

    /** Returns the scalars in the order in which they are stored. */
    public abstract Stream<KeyLayout.Field> fields();

    private static final class Scalar extends KeyComponent {
        private final KeyScalar scalar;

        Scalar(String path, Class<?> type) {
            super(path, type);
            KeyScalar known = KeyScalar.of(type);
            if (known == null) {
                throw new IllegalArgumentException(
                        "a key cannot hold %s, which has the type %s. Use String, long, int, short,"
                                        .formatted(path, type.getTypeName())
                                + " byte, boolean, double, UUID, Instant, LocalDate, byte[],"
                                + " Payload, an enum, or a record of these");
            }
            scalar = known;
        }

        @Override
        void writeChecked(KeyWriter out, Object value) {
            scalar.writer().accept(out, value);
        }

        @Override
        public Object read(KeyReader in) {
            return scalar.reader().apply(in);
        }

        @Override
        public Stream<KeyLayout.Field> fields() {
            String withinKey = path.substring(path.indexOf('.') + 1);
            return Stream.of(new KeyLayout.Field(withinKey, scalar.name(), scalar.constants()));
        }
    }

    /** A record, which is stored as its components and nothing else. */
    public static final class Composite extends KeyComponent {
        public final List<KeyComponent> components = new ArrayList<>();
        private final List<Method> accessors = new ArrayList<>();
        private final Constructor<?> constructor;

        public Composite(String path, Class<?> type, List<Class<?>> enclosing) {
            super(path, type);
            RecordComponent[] declared = type.getRecordComponents();
            if (declared == null || declared.length == 0) {
                throw new IllegalArgumentException(
                        "a key needs a record with components, but %s has the type %s"
                                .formatted(path, type.getTypeName()));
            }
            if (enclosing.contains(type)) {
                throw new IllegalArgumentException(
                        "a key cannot hold " + path + ", because that record contains itself");
            }
            List<Class<?>> outer = new ArrayList<>(enclosing);
            outer.add(type);
            Class<?>[] types = new Class<?>[declared.length];
            for (int i = 0; i < declared.length; i++) {
                String inner = path + "." + declared[i].getName();
                types[i] = declared[i].getType();
                components.add(
                        types[i].isRecord()
                                ? new Composite(inner, types[i], outer)
                                : new Scalar(inner, types[i]));
                accessors.add(open(declared[i].getAccessor(), type));
            }
            try {
                constructor = open(type.getDeclaredConstructor(types), type);
            } catch (NoSuchMethodException e) {
                throw new IllegalArgumentException(
                        type.getName() + " has no canonical constructor", e);
            }
        }

        private static <T extends AccessibleObject> T open(T member, Class<?> type) {
            if (!member.trySetAccessible()) {
                throw new IllegalArgumentException(
                        "cannot access %s. Add 'opens %s to dev.lockstep.raft.rocksdb;' to %s"
                                .formatted(
                                        type.getName(), type.getPackageName(), type.getModule()));
            }
            return member;
        }

        @Override
        void writeChecked(KeyWriter out, Object value) {
            try {
                for (int i = 0; i < components.size(); i++) {
                    components.get(i).write(out, accessors.get(i).invoke(value));
                }
            } catch (ReflectiveOperationException e) {
                throw failure(e);
            }
        }

        @Override
        public Object read(KeyReader in) {
            Object[] values = new Object[components.size()];
            for (int i = 0; i < values.length; i++) {
                values[i] = components.get(i).read(in);
            }
            try {
                return constructor.newInstance(values);
            } catch (ReflectiveOperationException e) {
                throw failure(e);
            }
        }

        private IllegalArgumentException failure(ReflectiveOperationException e) {
            Throwable cause = e instanceof InvocationTargetException ? e.getCause() : e;
            if (cause instanceof Error error) {
                throw error;
            }
            return new RejectedValueException(path + " threw " + cause, cause);
        }

        @Override
        public Stream<KeyLayout.Field> fields() {
            return components.stream().flatMap(KeyComponent::fields);
        }
    }
}
