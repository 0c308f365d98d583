package dev.lockstep.checks.ports;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * One combination of a port's settings.
 *
 * @param optOut whether the port's key for a trusted network is set
 * @param policy whether the peer port admits only listed peers, or the client port only reads
 */
record SetUp(Port port, boolean loopback, Tls tls, boolean token, boolean optOut, boolean policy) {
    enum Port {
        PEER,
        CLIENT,
        ADMIN,
        REDIS
    }

    enum Tls {
        NO,
        YES,
        NO_CLIENT_CERTIFICATES,
        KEY_STORE_ALONE,
        PEM_ALONE
    }

    static List<SetUp> all() {
        List<SetUp> all = new ArrayList<>();
        for (Port port : Port.values()) {
            for (Tls tls : Tls.values()) {
                for (int bits = 0; bits < 16; bits++) {
                    all.add(
                            new SetUp(
                                    port,
                                    (bits & 1) == 0,
                                    tls,
                                    (bits & 2) != 0,
                                    (bits & 4) != 0,
                                    (bits & 8) != 0));
                }
            }
        }
        return all.stream().filter(SetUp::portHasTheseSettings).toList();
    }

    private boolean portHasTheseSettings() {
        if (tls == Tls.PEM_ALONE && (!loopback || policy)) {
            return false; // the same path as for a key store
        }
        return switch (port) {
            case PEER -> !token && tls != Tls.NO_CLIENT_CERTIFICATES;
            case CLIENT -> true;
            case ADMIN -> !policy && tls != Tls.NO_CLIENT_CERTIFICATES;
            case REDIS -> !policy && (tls == Tls.NO || tls == Tls.YES);
        };
    }

    String host() {
        return loopback ? "127.0.0.1" : "0.0.0.0";
    }

    boolean hasTls() {
        return tls != Tls.NO;
    }

    /** Returns the settings in the words and the order of the table. */
    List<String> cells() {
        return List.of(
                words(port),
                loopback ? "loopback" : "other",
                tls == Tls.KEY_STORE_ALONE || tls == Tls.PEM_ALONE ? "no CA" : words(tls),
                words(token),
                words(optOut),
                words(policy));
    }

    static String words(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }

    private static String words(boolean value) {
        return value ? "yes" : "no";
    }
}
