package dev.lockstep.raft.cli.remote;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.cli.console.CommandException;
import dev.lockstep.raft.cli.console.Exit;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import javax.net.ssl.SSLHandshakeException;
import org.junit.jupiter.api.Test;

class AdminClientTest {
    private static final URI ENDPOINT = URI.create("https://localhost");

    @Test
    void rejectedClientCertificateIsUnauthorizedAndNotRetried() {
        for (String alert :
                List.of(
                        "certificate_unknown",
                        "certificate_expired",
                        "bad_certificate",
                        "unknown_ca")) {
            IOException failure = new SSLHandshakeException("Received fatal alert: " + alert);
            for (IOException each : List.of(failure, new IOException("wrapped", failure))) {
                CommandException error = AdminClient.notDone(ENDPOINT, each);
                assertThat(error.exit).isEqualTo(Exit.UNAUTHORIZED);
                assertThat(error.retryable).isFalse();
                assertThat(error).hasMessageContainingAll("refused the client certificate", alert);
            }
        }
    }

    @Test
    void otherTlsFailuresAreUnreachable() {
        for (String message :
                List.of(
                        "Received fatal alert: protocol_version",
                        "(certificate_unknown) PKIX path building failed")) {
            assertThat(AdminClient.notDone(ENDPOINT, new SSLHandshakeException(message)).exit)
                    .isEqualTo(Exit.UNREACHABLE);
        }
    }
}
