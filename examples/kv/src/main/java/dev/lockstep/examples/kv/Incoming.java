package dev.lockstep.examples.kv;

/**
 * A decoded request or decoding error. Both are queued, so that replies keep the order of the input.
 */
sealed interface Incoming {
    /**
     * Returns the approximate size in the log.
     */
    int weightBytes();

    /**
     * Returns the memory used while queued.
     */
    default long heldBytes() {
        return weightBytes();
    }

    /**
     * A complete request.
     */
    record Asked(Words words) implements Incoming {
        @Override
        public int weightBytes() {
            return words.weightBytes();
        }

        @Override
        public long heldBytes() {
            return words.heldBytes();
        }
    }

    /**
     * A request discarded because of a size or memory limit. The connection stays open.
     */
    record Refused(String error) implements Incoming {
        @Override
        public int weightBytes() {
            return error.length();
        }
    }

    /**
     * A protocol error. Later input cannot be decoded, so the connection is closed.
     */
    record Broken(String error) implements Incoming {
        @Override
        public int weightBytes() {
            return error.length();
        }
    }
}
