package dev.lockstep.compatibility;

import java.io.DataInputStream;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Verifies the checksums in one direction of a connection. An implementation follows the protocol's
 * specification, and shares no code with the product.
 */
interface Framing {
    /**
     * Returns the next bytes that one checksum covers, including that checksum.
     *
     * @throws AssertionError if the checksum is missing or wrong
     */
    byte[] read(DataInputStream in) throws IOException;

    /**
     * Changes only the checksum of the bytes last read, so nothing but its verification can fail.
     *
     * @return false, without a change, during the handshake
     */
    boolean corrupt(byte[] bytes);

    /** Returns the name in the dialing side's {@code Hello}, or null if this has read none. */
    @Nullable String dialer();
}
