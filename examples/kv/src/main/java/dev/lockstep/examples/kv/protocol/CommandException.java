package dev.lockstep.examples.kv.protocol;

/**
 * Signals an invalid command. The message is the complete Redis error, including its error code.
 */
public final class CommandException extends RuntimeException {
    private static final long serialVersionUID = 1;
    static final String SYNTAX = "ERR syntax error";

    public CommandException(String error) {
        super(error, null, false, false);
    }

    public String error() {
        return String.valueOf(getMessage());
    }

    public static CommandException wrongArity(String command) {
        return new CommandException("ERR wrong number of arguments for '" + command + "' command");
    }

    public static CommandException syntax() {
        return new CommandException(SYNTAX);
    }
}
