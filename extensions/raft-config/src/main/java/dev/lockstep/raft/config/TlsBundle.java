package dev.lockstep.raft.config;

import dev.lockstep.raft.transport.netty.TlsOptions;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The value of a {@code tls.bundle} key. It is looked up once, and only if its port is in use. */
final class TlsBundle {
    private final Object name;
    private final Function<String, TlsOptions> lookup;
    private @Nullable TlsOptions options;

    TlsBundle(Object name, Function<String, TlsOptions> lookup) {
        this.name = name;
        this.lookup = lookup;
    }

    static TlsOptions optionsOf(Object value) {
        if (value instanceof TlsBundle bundle) {
            return bundle.options();
        }
        throw new IllegalArgumentException(
                "an SSL bundle needs the Spring Boot starter; give PEM files or a key store instead");
    }

    private synchronized TlsOptions options() {
        if (options == null) {
            options = lookup.apply(Values.name(name));
        }
        return options;
    }

    @Override
    public String toString() {
        return name.toString();
    }
}
