package dev.lockstep.raft.cli;

import dev.lockstep.raft.cli.console.CommandException;
import dev.lockstep.raft.cli.console.Exit;
import dev.lockstep.raft.cli.console.Output;
import dev.lockstep.raft.cli.coordination.AtomicLongsCommand;
import dev.lockstep.raft.cli.coordination.LatchesCommand;
import dev.lockstep.raft.cli.coordination.LeasesCommand;
import dev.lockstep.raft.cli.coordination.LocksCommand;
import dev.lockstep.raft.cli.coordination.MapCommand;
import dev.lockstep.raft.cli.remote.Connection;
import dev.lockstep.raft.cli.shards.ShardsCommand;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogText;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.runtime.options.OptionText;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import picocli.CommandLine;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Model.UsageMessageSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.TypeConversionException;
import picocli.CommandLine.UnmatchedArgumentException;

/** The entry point of the {@code lockstep} command. */
public final class Main {
    private Main() {}

    /**
     * Runs a command, then exits the JVM with one of the codes that {@code lockstep help} lists.
     */
    public static void main(String[] arguments) {
        // Netty's buffer events would initialize Flight Recorder in every start.
        System.getProperties().putIfAbsent("io.netty.jfr.enabled", "false");
        configureLogging(arguments.length > 0 && arguments[0].equals("witness"));
        PrintWriter out = new PrintWriter(System.out, true, StandardCharsets.UTF_8);
        PrintWriter err = new PrintWriter(System.err, true, StandardCharsets.UTF_8);
        Thread command = Thread.currentThread();
        CountDownLatch finished = new CountDownLatch(1);
        Runtime.getRuntime().addShutdownHook(new Thread(() -> interrupt(command, finished)));
        int code = execute(System.getenv(), out, err, stderrIsTerminal(), arguments);
        finished.countDown();
        System.exit(code);
    }

    /** Only the witness logs. The other commands print their results and errors. */
    private static void configureLogging(boolean isOn) {
        Map.of(
                        "defaultLogLevel", isOn ? "info" : "off",
                        "showDateTime", "true",
                        "dateTimeFormat", "yyyy-MM-dd'T'HH:mm:ss.SSSXXX",
                        "showShortLogName", "true")
                .forEach(
                        (key, value) ->
                                System.getProperties()
                                        .putIfAbsent("org.slf4j.simpleLogger." + key, value));
        System.setProperty("slf4j.internal.verbosity", "ERROR");
    }

    /** On Ctrl-C, gives a backup a moment to delete its temporary file. */
    private static void interrupt(Thread command, CountDownLatch finished) {
        if (finished.getCount() == 0) {
            return;
        }
        command.interrupt();
        try {
            finished.await(1, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * Runs a command in this JVM.
     *
     * @param environment the variables to use in place of the process's
     * @return the exit code
     */
    public static int run(
            Map<String, String> environment,
            PrintWriter out,
            PrintWriter err,
            String... arguments) {
        return execute(environment, out, err, false, arguments);
    }

    private static int execute(
            Map<String, String> environment,
            PrintWriter out,
            PrintWriter err,
            boolean terminal,
            String[] arguments) {
        String[] words = expandHelp(arguments);
        try {
            return commandLine(environment, new Output(out, err, terminal), words)
                    .setOut(out)
                    .setErr(err)
                    .execute(words);
        } finally {
            out.flush();
            err.flush();
        }
    }

    /**
     * Parses a command without running it.
     *
     * @throws ParameterException if the arguments are not valid
     */
    static CommandLine.ParseResult parse(String... arguments) {
        String[] words = expandHelp(arguments);
        PrintWriter nowhere = new PrintWriter(Writer.nullWriter());
        return commandLine(Map.of(), new Output(nowhere, nowhere, false), words).parseArgs(words);
    }

    /** Turns {@code help members add} and {@code storage help cut} into {@code ... --help}. */
    private static String[] expandHelp(String[] arguments) {
        List<String> words = new ArrayList<>(List.of(arguments));
        int at = words.indexOf("help");
        if (words.isEmpty()
                || at == 0
                || at == 1
                        && words.get(0)
                                .matches("members|shards|options|locks|leases|map|storage")) {
            words.remove("help");
            words.add("--help");
        }
        return words.toArray(String[]::new);
    }

    /**
     * Builds the subcommand that the first word names, or else all of them. Reading all their
     * annotations takes longer than most commands do.
     */
    private static CommandLine commands(
            Map<String, String> environment, Output output, String[] words) {
        Connection connection = new Connection(environment, output::warn);
        Map<String, Supplier<Object>> subcommands = new LinkedHashMap<>();
        subcommands.put("status", () -> new StatusCommand(connection, output));
        subcommands.put("doctor", () -> new DoctorCommand(connection, output));
        subcommands.put("resources", () -> new ResourcesCommand(connection, output));
        subcommands.put("members", () -> new MembersCommand(connection, output));
        subcommands.put("shards", () -> new ShardsCommand(connection, output));
        subcommands.put("reset", () -> new ResetCommand(connection, output));
        subcommands.put("backup", () -> new BackupCommand(connection, output));
        subcommands.put("options", () -> new OptionsCommand(connection, output));
        subcommands.put("locks", () -> new LocksCommand(connection, output));
        subcommands.put("leases", () -> new LeasesCommand(connection, output));
        subcommands.put("map", () -> new MapCommand(connection, output));
        subcommands.put("latches", () -> new LatchesCommand(connection, output));
        subcommands.put("atomic-longs", () -> new AtomicLongsCommand(connection, output));
        subcommands.put("witness", () -> new WitnessCommand(environment, output));
        subcommands.put("storage", Main::storage);

        CommandLine line = new CommandLine(new LockstepCommand(connection, output));
        boolean isKnown =
                subcommands.containsKey(words[0]) || line.getSubcommands().containsKey(words[0]);
        if (isKnown && !words[0].equals("completion")) { // that script lists every subcommand
            subcommands.keySet().retainAll(List.of(words[0]));
        }
        subcommands.forEach((name, subcommand) -> line.addSubcommand(name, subcommand.get()));
        line.getHelpSectionMap().put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST, Main::commandList);
        return line;
    }

    /** Lists status first. By default, the commands that are methods would precede it. */
    private static String commandList(CommandLine.Help help) {
        Map<String, CommandLine.Help> ordered = new LinkedHashMap<>();
        CommandLine.Help status = help.subcommands().get("status");
        if (status != null) {
            ordered.put("status", status);
        }
        ordered.putAll(help.subcommands());
        return help.commandList(ordered);
    }

    private static CommandLine storage() {
        CommandLine storage =
                dev.lockstep.raft.storage.tools.Main.commandLine().setCommandName("storage");
        storage.getCommandSpec().removeSubcommand("help"); // it cannot inherit --help
        return storage;
    }

    private static CommandLine commandLine(
            Map<String, String> environment, Output output, String[] words) {
        CommandLine line =
                commands(environment, output, words)
                        .setExpandAtFiles(false)
                        .registerConverter(Path.class, converter(OptionText::path))
                        .registerConverter(NodeId.class, converter(NodeId::of))
                        .registerConverter(GroupId.class, converter(GroupId::of))
                        .registerConverter(Duration.class, converter(Connection::duration));
        line.setParameterExceptionHandler(
                (e, arguments) -> {
                    // Parsing may have stopped before the flag.
                    output.json = List.of(arguments).contains("--json");
                    return output.fail(Exit.USAGE, usageError(e));
                });
        line.setExecutionExceptionHandler(
                (e, command, parsed) ->
                        output.fail(
                                e instanceof CommandException known ? known.exit : Exit.REFUSED,
                                CommandException.describe(e)));
        line.setExecutionStrategy(
                parsed ->
                        output.json
                                        && parsed.hasSubcommand()
                                        && parsed.subcommand()
                                                .commandSpec()
                                                .name()
                                                .equals("storage")
                                ? output.fail(
                                        Exit.USAGE, "storage commands print text only; omit --json")
                                : new CommandLine.RunLast().execute(parsed));

        Map<String, String> codes = new LinkedHashMap<>();
        for (Exit exit : Exit.values()) {
            codes.put(Integer.toString(exit.code), exit.meaning);
        }
        line.getCommandSpec()
                .version(LockstepCommand.versionLine())
                .usageMessage()
                .exitCodeList(codes);
        return line;
    }

    private static String usageError(ParameterException e) {
        String help = "see '" + e.getCommandLine().getCommandSpec().qualifiedName() + " --help'";
        if (e instanceof UnmatchedArgumentException unmatched
                && !unmatched.getSuggestions().isEmpty()) {
            help = "try '" + unmatched.getSuggestions().get(0) + "', or " + help;
        }
        return LogText.abbreviate(e.getMessage()) + "; " + help;
    }

    private static <T> ITypeConverter<T> converter(Function<String, T> parse) {
        return text -> {
            try {
                return parse.apply(text);
            } catch (IllegalArgumentException e) {
                throw new TypeConversionException(String.valueOf(e.getMessage()));
            }
        };
    }

    private static boolean stderrIsTerminal() {
        try {
            return Files.readSymbolicLink(Path.of("/proc/self/fd/2"))
                    .toString()
                    .matches("/dev/(pts/|tty).*");
        } catch (IOException e) {
            return CommandLine.Help.Ansi.AUTO.enabled(); // not Linux: go by standard output
        }
    }
}
