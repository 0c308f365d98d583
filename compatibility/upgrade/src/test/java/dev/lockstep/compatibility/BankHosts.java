package dev.lockstep.compatibility;

import java.lang.reflect.Method;
import java.nio.file.Path;
import java.util.List;

/** Runs the five servers of the bank example in one JVM, until its input is closed. */
final class BankHosts {
    static final List<String> NODES = List.of("n1", "n2", "n3", "n4", "n5");

    private BankHosts() {}

    /** Takes the parent of the hosts' directories, and the remaining arguments of a server. */
    public static void main(String[] arguments) throws ReflectiveOperationException {
        Method server =
                Class.forName("dev.lockstep.examples.bank.BankServer")
                        .getMethod("main", String[].class);
        server.setAccessible(true);
        for (String node : NODES) {
            String directory = Path.of(arguments[0], node).toString();
            String[] own = {node, directory, arguments[1], arguments[2], arguments[3]};
            new Thread(() -> run(server, own), node).start();
        }
    }

    private static void run(Method server, String[] arguments) {
        try {
            server.invoke(null, (Object) arguments);
        } catch (ReflectiveOperationException e) {
            e.printStackTrace(System.err);
            Runtime.getRuntime().halt(1);
        }
    }
}
