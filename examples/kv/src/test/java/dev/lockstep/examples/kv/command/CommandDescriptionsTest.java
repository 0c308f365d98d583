package dev.lockstep.examples.kv.command;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.examples.kv.store.Reply;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.junit.jupiter.api.Test;

class CommandDescriptionsTest {
    @Test
    void everyCommandHasTenFieldsAndSpecifiesItsKeys() {
        Collection<CommandSpec> specs = CommandTable.create().all();
        List<Reply> pending = new ArrayList<>(items(new CommandDescriptions(specs).all()));
        List<String> names = new ArrayList<>();
        while (!pending.isEmpty()) {
            List<? extends Reply> fields = items(pending.remove(0));
            String name = ((Reply.Bulk) fields.get(0)).bytes().asString();
            names.add(name);
            assertThat(fields).as(name).hasSize(10);
            assertThat(items(fields.get(6))).as(name).isNotEmpty();
            assertThat(items(fields.get(8)).isEmpty())
                    .as(name)
                    .isEqualTo(fields.get(3).equals(Reply.of(0)));
            pending.addAll(items(fields.get(9)));
        }
        assertThat(names)
                .containsAll(specs.stream().map(CommandSpec::name).toList())
                .contains("client", "config", "object")
                .doesNotHaveDuplicates();
    }

    private static List<? extends Reply> items(Reply reply) {
        return (reply instanceof Reply.Aggregate set ? set.elements() : (Reply.Array) reply).all();
    }
}
