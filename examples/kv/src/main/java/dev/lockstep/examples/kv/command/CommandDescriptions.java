package dev.lockstep.examples.kv.command;

import dev.lockstep.examples.kv.protocol.Arguments;
import dev.lockstep.examples.kv.protocol.CommandException;
import dev.lockstep.examples.kv.store.Reply;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The replies to COMMAND, with the ten fields of Redis 7.0 for each command. Immutable. */
final class CommandDescriptions {
    /** Bounds the reply, which is far larger than the request. */
    private static final int MAX_NAMES = 1024;

    /**
     * What Redis reports beyond a {@link CommandSpec}. Each line gives one trait to the commands
     * that follow it: a flag, an {@code @category}, a {@code ?tip} or the flags of a {@code
     * =key-specification}. A command with two specifications has them in the order of the lines.
     */
    private static final String TRAITS =
            """
            denyoom append cas copy decr decrby getset incr incrby incrbyfloat mset msetnx psetex restore
            denyoom set setbit setex setnx setrange
            pubsub subscribe psubscribe unsubscribe punsubscribe
            noscript auth hello quit reset discard exec multi unwatch watch wait config|get config|set
            noscript subscribe psubscribe unsubscribe punsubscribe
            loading,stale auth hello quit reset discard exec multi unwatch watch config|get config|set
            loading,stale subscribe psubscribe unsubscribe punsubscribe echo select time info
            loading,stale client|getname client|id client|setinfo client|setname
            loading,stale command command|count command|docs command|info
            loading,stale client|help command|help config|help object|help
            skip_slowlog exec
            fast append cas dbsize decr decrby exists get getbit getdel getex getset incr incrby incrbyfloat
            fast expire expireat expiretime persist pexpire pexpireat pexpiretime pttl ttl
            fast mget renamenx setnx strlen touch type unlink
            no_auth auth hello quit reset
            allow_busy auth hello quit reset discard multi unwatch watch
            @keyspace copy dbsize del dump exists flushall flushdb keys randomkey rename renamenx restore
            @keyspace expire expireat expiretime persist pexpire pexpireat pexpiretime pttl ttl
            @keyspace scan touch type unlink
            @keyspace object|encoding object|freq object|help object|idletime object|refcount
            @string append cas decr decrby get getdel getex getrange getset incr incrby incrbyfloat lcs
            @string mget mset msetnx psetex set setex setnx setrange strlen substr
            @bitmap bitcount getbit setbit
            @dangerous flushall flushdb info keys restore
            @connection auth echo hello ping quit reset select wait
            @connection client|getname client|help client|id client|setinfo client|setname
            @connection command command|count command|docs command|help command|info
            @transaction discard exec multi unwatch watch
            ?nondeterministic_output dump info pttl scan time ttl
            ?nondeterministic_output object|encoding object|freq object|idletime object|refcount
            ?request_policy:all_nodes config|set
            ?request_policy:all_shards dbsize flushall flushdb info keys ping randomkey wait
            ?request_policy:multi_shard del exists mget mset msetnx touch unlink
            ?request_policy:special scan
            ?response_policy:agg_min msetnx wait
            ?response_policy:agg_sum dbsize del exists touch unlink
            ?response_policy:all_succeeded config|set flushall flushdb mset ping
            ?response_policy:special info
            ?nondeterministic_output randomkey
            ?nondeterministic_output_order command command|docs command|info keys
            =RO exists strlen touch type watch object|encoding object|freq object|idletime object|refcount
            =RO,access bitcount copy dump expiretime get getbit getrange lcs mget pexpiretime pttl substr ttl
            =RW,access,delete getdel rename renamenx
            =RW,access,update cas decr decrby getex getset incr incrby incrbyfloat setbit
            =RW,access,update,variable_flags set
            =RW,update expire expireat persist pexpire pexpireat setrange
            =RW,insert append
            =OW,update copy mset psetex rename restore setex
            =OW,insert msetnx renamenx setnx
            =RM,delete del unlink
            """;

    private static final List<String> FLAG_ORDER =
            words(
                    "write readonly denyoom admin pubsub noscript blocking loading stale"
                            + " skip_slowlog fast no_auth no_multi allow_busy");
    private static final List<String> CATEGORY_ORDER =
            words(
                    "@keyspace @read @write @string @bitmap @pubsub @admin @fast @slow @blocking"
                            + " @dangerous @connection @transaction");

    private final Map<String, List<String>> traits = new HashMap<>();
    private final Map<String, Reply> byName = new HashMap<>();
    private final Reply.Array all;

    /**
     * @param specs every command and subcommand, sorted by name
     */
    CommandDescriptions(Collection<CommandSpec> specs) {
        for (String line : TRAITS.lines().toList()) {
            List<String> words = words(line);
            for (String name : words.subList(1, words.size())) {
                traits.computeIfAbsent(name, unused -> new ArrayList<>()).add(words.get(0));
            }
        }
        Map<String, CommandSpec> commands = new TreeMap<>();
        Map<String, List<Reply>> subcommands = new HashMap<>();
        for (CommandSpec spec : specs) {
            int bar = spec.name().indexOf('|');
            if (bar < 0) {
                commands.put(spec.name(), spec);
            } else {
                String parent = spec.name().substring(0, bar);
                commands.putIfAbsent(parent, container(parent));
                subcommands
                        .computeIfAbsent(parent, unused -> new ArrayList<>())
                        .add(describe(spec, List.of()));
            }
        }
        List<Reply> described = new ArrayList<>();
        commands.forEach(
                (name, spec) ->
                        described.add(describe(spec, subcommands.getOrDefault(name, List.of()))));
        all = new Reply.Array(described);
    }

    Reply all() {
        return all;
    }

    Reply count() {
        return Reply.of(all.all().size());
    }

    /** Answers COMMAND INFO, with nil for an unknown name. */
    Reply info(Arguments args) {
        if (args.size() - 2 > MAX_NAMES) {
            throw new CommandException("ERR COMMAND INFO accepts at most " + MAX_NAMES + " names");
        }
        List<Reply> found = new ArrayList<>();
        for (int i = 2; i < args.size(); i++) {
            found.add(byName.getOrDefault(args.lower(i), Reply.nil()));
        }
        return found.isEmpty() ? all : new Reply.Array(found);
    }

    private static CommandSpec container(String name) {
        CommandSpec.Parser needsSubcommand =
                (args, session) -> {
                    throw CommandException.wrongArity(name);
                };
        return new CommandSpec(name, -2, List.of(), 0, 0, 0, needsSubcommand);
    }

    private Reply describe(CommandSpec spec, List<Reply> subcommands) {
        List<String> own = traits.getOrDefault(spec.name(), List.of());
        Set<String> present = new HashSet<>(spec.flags());
        own.forEach(trait -> present.addAll(List.of(trait.split(","))));
        List<String> flags = FLAG_ORDER.stream().filter(present::contains).toList();
        // Most categories follow from a flag of the same name.
        flags.forEach(flag -> present.add(flag.equals(CommandSpec.READ) ? "@read" : "@" + flag));
        if (!flags.contains("fast")) {
            present.add("@slow");
        }
        if (flags.contains("admin")) {
            present.add("@dangerous");
        }
        Reply description =
                new Reply.Array(
                        List.of(
                                Reply.bulk(spec.name()),
                                Reply.of(spec.arity()),
                                statuses(flags.stream()),
                                Reply.of(spec.firstKey()),
                                Reply.of(spec.lastKey()),
                                Reply.of(spec.keyStep()),
                                statuses(CATEGORY_ORDER.stream().filter(present::contains)),
                                Reply.set(marked(own, "?").map(Reply::bulk).toList()),
                                keySpecifications(spec, marked(own, "=").toList()),
                                // As in Redis, only an empty list is a set.
                                subcommands.isEmpty()
                                        ? Reply.set(subcommands)
                                        : new Reply.Array(subcommands)));
        byName.put(spec.name(), description);
        return description;
    }

    /** One specification covers all keys; of several, each covers one key. */
    private static Reply keySpecifications(CommandSpec spec, List<String> keyFlags) {
        int span = spec.lastKey() < 0 ? spec.lastKey() : spec.lastKey() - spec.firstKey();
        List<Reply> specifications = new ArrayList<>();
        for (int i = 0; i < keyFlags.size(); i++) {
            Reply range =
                    Reply.map(
                            List.of(
                                    Reply.bulk("lastkey"),
                                    Reply.of(keyFlags.size() == 1 ? span : 0),
                                    Reply.bulk("keystep"),
                                    Reply.of(spec.keyStep()),
                                    Reply.bulk("limit"),
                                    Reply.of(0)));
            Reply index = Reply.map(List.of(Reply.bulk("index"), Reply.of(spec.firstKey() + i)));
            specifications.add(
                    Reply.map(
                            List.of(
                                    Reply.bulk("flags"),
                                    statuses(Stream.of(keyFlags.get(i).split(","))),
                                    Reply.bulk("begin_search"),
                                    typed("index", index),
                                    Reply.bulk("find_keys"),
                                    typed("range", range))));
        }
        return Reply.set(specifications);
    }

    private static Reply typed(String type, Reply spec) {
        return Reply.map(List.of(Reply.bulk("type"), Reply.bulk(type), Reply.bulk("spec"), spec));
    }

    private static Stream<String> marked(List<String> traits, String mark) {
        return traits.stream()
                .filter(trait -> trait.startsWith(mark))
                .map(trait -> trait.substring(1));
    }

    private static Reply statuses(Stream<String> words) {
        return Reply.set(words.map(Reply.Status::new).toList());
    }

    private static List<String> words(String line) {
        return List.of(line.split(" "));
    }
}
