package dev.lockstep.examples.kv;

/**
 * Signals an invalid command. The message is the complete Redis error, including its error code.
 */
final class Refusal extends RuntimeException {
    private static final long serialVersionUID = 1;
    static final String SYNTAX = "ERR syntax error";

    Refusal(String error) {
        super(error, null, false, false);
    }

    String error() {
        return String.valueOf(getMessage());
    }

    static Refusal wrongArity(String command) {
        return new Refusal("ERR wrong number of arguments for '" + command + "' command");
    }

    static Refusal syntax() {
        return new Refusal(SYNTAX);
    }
}
