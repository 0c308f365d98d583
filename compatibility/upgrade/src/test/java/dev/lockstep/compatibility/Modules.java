package dev.lockstep.compatibility;

import java.nio.file.Path;
import java.util.List;

/** Finds the published modules of this checkout or of a release, whose folders differ. */
final class Modules {
    static final Path CURRENT = Path.of("../..");

    private Modules() {}

    static List<String> names(Path root) throws Exception {
        return folders(root).stream().map(folder -> folder.getFileName().toString()).toList();
    }

    /** Resolves a path from the root, or from a module if it begins with the module's name. */
    static Path resolve(Path root, String file) throws Exception {
        for (Path folder : folders(root)) {
            if (file.startsWith(folder.getFileName() + "/")) {
                return folder.resolveSibling(file);
            }
        }
        return root.resolve(file);
    }

    private static List<Path> folders(Path root) throws Exception {
        String script = CURRENT.resolve("scripts/modules").toString();
        return Program.run(List.of(script, "--root", root.toString()))
                .lines()
                .map(root::resolve)
                .toList();
    }
}
