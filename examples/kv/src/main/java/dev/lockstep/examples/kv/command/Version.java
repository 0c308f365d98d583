package dev.lockstep.examples.kv.command;

import picocli.CommandLine.IVersionProvider;

/** Reads the server's version from the jar manifest. */
public final class Version implements IVersionProvider {
    static String text() {
        String version = Version.class.getPackage().getImplementationVersion();
        return version == null ? "unpackaged" : version;
    }

    @Override
    public String[] getVersion() {
        return new String[] {"lockstep-kv " + text()};
    }
}
