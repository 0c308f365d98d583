package dev.lockstep.examples.kv.protocol;

/**
 * A decoded request or decoding error. Both are queued, so that replies keep the order of the
 * input.
 */
public sealed interface ClientRequest {
    /** Returns the approximate size in the log. */
    int logBytes();

    /** Returns the memory used while queued. */
    default long memoryBytes() {
        return logBytes();
    }

    /** Returns the lower-case command name, or an empty string if it is unknown. */
    default String command() {
        return "";
    }

    /** A complete request. */
    record Command(Arguments args) implements ClientRequest {
        @Override
        public String command() {
            return Arguments.commandOf(args.all());
        }

        @Override
        public int logBytes() {
            return args.logBytes();
        }

        @Override
        public long memoryBytes() {
            return args.memoryBytes();
        }
    }

    /**
     * A request discarded because memory is full. The connection stays open.
     *
     * @param neededBytes the memory that it would use, or 0 if that is unknown
     */
    record Unbuffered(String command, long neededBytes) implements ClientRequest {
        @Override
        public int logBytes() {
            return RequestMemory.FULL.length();
        }
    }

    /** A request discarded because of a size limit. The connection stays open. */
    record Rejected(String command, String error) implements ClientRequest {
        @Override
        public int logBytes() {
            return error.length();
        }
    }

    /** A protocol error. Later input cannot be decoded, so the connection is closed. */
    record ProtocolError(String error) implements ClientRequest {
        @Override
        public int logBytes() {
            return error.length();
        }
    }
}
