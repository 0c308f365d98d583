package dev.lockstep.examples.kv.command;

import dev.lockstep.examples.kv.notification.EventClasses;
import dev.lockstep.examples.kv.protocol.Password;
import dev.lockstep.raft.transport.netty.ServerTls;
import org.jspecify.annotations.Nullable;

/**
 * The optional features of the port for Redis clients.
 *
 * @param password the password, or null to accept every client
 * @param tls the server's TLS context, or null for plaintext
 * @param notifications the value to give {@code notify-keyspace-events}, or null to leave it
 */
public record ClientSettings(
        @Nullable Password password,
        @Nullable ServerTls tls,
        @Nullable EventClasses notifications) {
    public static final ClientSettings DEFAULTS = new ClientSettings(null, null, null);
}
