package dev.lockstep.compatibility;

import java.io.IOException;
import java.util.Map;

/** A {@link CoordinationHost} that also hosts a {@link Catalog}, so it needs release 0.3. */
final class CatalogHost {
    private CatalogHost() {}

    public static void main(String[] arguments) throws IOException {
        CoordinationHost.run(arguments[0], Map.of(Catalog.GROUP, new Catalog()));
    }
}
