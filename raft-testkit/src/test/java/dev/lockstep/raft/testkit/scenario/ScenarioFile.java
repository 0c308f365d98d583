package dev.lockstep.raft.testkit.scenario;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Represents a parsed scenario file. Each block consists of comments and commands, a {@code ----}
 * line, the expected output, and a blank line or the end of the file:
 *
 * <pre>
 * # why this block is here
 * show node=2
 * ----
 * 2: FOLLOWER term=1 vote=1 leader=1 last=1:1 commit=0
 * </pre>
 *
 * <p>A blank line in the expected output is written as a single dot. Instances are immutable.
 */
public final class ScenarioFile {
    private static final String RULE = "----";
    private static final String BLANK = ".";

    private final Path path;
    private final List<Block> blocks;

    private ScenarioFile(Path path, List<Block> blocks) {
        this.path = path;
        this.blocks = blocks;
    }

    /**
     * Commands and their expected output.
     *
     * @param line the first line number, counted from 1
     * @param source the comments, blank lines and commands, verbatim
     * @param expected the expected lines
     */
    record Block(int line, List<String> source, List<String> expected) {
        List<String> commands() {
            return source.stream()
                    .map(String::strip)
                    .filter(line -> !line.isEmpty() && !line.startsWith("#"))
                    .toList();
        }
    }

    /**
     * Reads and parses a file.
     *
     * @throws IllegalArgumentException if the file ends with commands that have no expected output;
     *     the message names the file and line
     * @throws IOException if the file cannot be read
     */
    public static ScenarioFile read(Path path) throws IOException {
        List<Block> blocks = new ArrayList<>();
        List<String> source = new ArrayList<>();
        List<String> lines = Files.readAllLines(path);
        int begin = 1;
        int at = 0;
        while (at < lines.size()) {
            String line = lines.get(at++);
            if (!line.equals(RULE)) {
                source.add(line);
                continue;
            }
            int end = at;
            while (end < lines.size() && !lines.get(end).isEmpty()) {
                end++;
            }
            blocks.add(new Block(begin, List.copyOf(source), List.copyOf(lines.subList(at, end))));
            source.clear();
            at = end + 1;
            begin = at + 1;
        }
        Block rest = new Block(begin, source, List.of());
        if (!rest.commands().isEmpty()) {
            throw new IllegalArgumentException(
                    path + ":" + begin + ": commands without a " + RULE + " after them");
        }
        return new ScenarioFile(path, blocks);
    }

    public String name() {
        return path.getFileName().toString();
    }

    /**
     * Runs all blocks on the interpreter and checks their output.
     *
     * @throws AssertionError at the first block whose output differs
     */
    public void run(ScenarioInterpreter interpreter) {
        for (Block block : blocks) {
            List<String> printed = print(interpreter, block);
            if (!printed.equals(block.expected)) {
                throw new AssertionError(
                        path
                                + ":"
                                + block.line
                                + ": "
                                + block.commands()
                                + "\n expected:\n  "
                                + String.join("\n  ", block.expected)
                                + "\n but it was:\n  "
                                + String.join("\n  ", printed)
                                + "\n(-Dscenario.rewrite=true saves the actual output)");
            }
        }
    }

    /**
     * Runs all blocks on the interpreter and saves their output in the file as the expected output.
     *
     * @throws IOException if the file cannot be written
     */
    public void rewrite(ScenarioInterpreter interpreter) throws IOException {
        List<String> lines = new ArrayList<>();
        for (Block block : blocks) {
            lines.addAll(block.source);
            lines.add(RULE);
            lines.addAll(print(interpreter, block));
            lines.add("");
        }
        lines.remove(lines.size() - 1);
        Files.write(path, lines);
    }

    private List<String> print(ScenarioInterpreter interpreter, Block block) {
        List<String> printed = new ArrayList<>();
        for (String line : block.commands()) {
            String output;
            try {
                Command command = Command.parse(line);
                output = interpreter.run(command);
                command.requireAllUsed();
            } catch (IllegalArgumentException e) {
                throw new IllegalArgumentException(
                        path + ":" + block.line + ": '" + line + "': " + e.getMessage(), e);
            }
            output.lines()
                    .map(text -> text.isBlank() ? BLANK : text.stripTrailing())
                    .forEach(printed::add);
        }
        return printed;
    }
}
