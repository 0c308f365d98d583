package dev.lockstep.raft.jackson;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonAlias;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.FormatChange;
import dev.lockstep.raft.testkit.upgrade.UpgradeCheck;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FormatChangesTest {
    record Account(int balance, List<Account> children) {}

    record Decimal(BigDecimal balance, List<Decimal> children) {}

    record Maybe(Optional<Integer> balance, List<Maybe> children) {}

    record Positive(int balance, List<Positive> children) {
        Positive {
            if (balance <= 0) {
                throw new IllegalArgumentException("balance");
            }
        }
    }

    record Defaulted(int balance, List<Defaulted> children) {
        Defaulted {
            balance = balance == 0 ? 100 : balance;
        }
    }

    record Owned(int balance, List<Owned> children, String owner) {}

    record Narrow(short balance, List<Narrow> children) {}

    record Childless(int balance) {}

    record Wider(
            @JsonAlias("balance") long cents,
            List<Wider> children,
            Optional<String> owner,
            boolean closed) {}

    record Before(Map<String, Account> accounts) {}

    record After(Map<String, Decimal> accounts) {}

    static final class Machine<S> extends JsonStateMachine<S, String, String, String> {
        Machine(Class<S> type, S initial) {
            super(JsonCodecs.of(String.class, String.class, String.class), type, initial);
        }

        @Override
        protected String apply(String command, Command entry, EventSink events) {
            return command;
        }

        @Override
        protected String read(String query) {
            return query;
        }
    }

    private static List<String> changes(Class<?> before, Class<?> after, Purpose purpose) {
        return new JsonFormat<>(after, purpose)
                .formatChangesSince(new JsonFormat<>(before, purpose).formatDescription()).stream()
                        .map(FormatChange::message)
                        .toList();
    }

    @Test
    void changesThatSamplesCanMissAreFound() {
        Map.<Class<?>, String>of(
                        Decimal.class, "omitted value is now required",
                        Maybe.class, "omitted value is now absent",
                        Positive.class, "now refused by the constructor",
                        Defaulted.class, "now replaced by the constructor",
                        Owned.class, "owner is missing from earlier data",
                        Narrow.class, "changed from Integer to Short",
                        Childless.class, "no longer has the component \"children\"")
                .forEach(
                        (after, message) ->
                                assertThat(changes(Account.class, after, Purpose.STATE))
                                        .singleElement()
                                        .asString()
                                        .contains(message));
    }

    @Test
    void permittedChangesAreAccepted() {
        assertThat(changes(Account.class, Wider.class, Purpose.STATE)).isEmpty();
        assertThat(changes(Positive.class, Decimal.class, Purpose.STATE)).isEmpty();
        assertThat(changes(Defaulted.class, Defaulted.class, Purpose.STATE)).isEmpty();
    }

    interface Later {
        record Account(BigDecimal balance, List<Account> children) {}
    }

    @Test
    void commandsAndResultsAreComparedToo() {
        for (Purpose purpose : List.of(Purpose.REQUEST, Purpose.RESULT)) {
            assertThat(changes(Account.class, Later.Account.class, purpose))
                    .singleElement()
                    .asString()
                    .contains("now required");
            assertThat(changes(Account.class, Wider.class, purpose))
                    .singleElement()
                    .asString()
                    .contains("no longer has the type \"Account\"");
        }
    }

    @Test
    void upgradeCheckComparesTypesThatNoSampleCovers(@TempDir Path directory) throws IOException {
        var codecs = JsonCodecs.of(String.class, String.class, String.class);
        UpgradeCheck.of(() -> new Machine<>(Before.class, new Before(Map.of())), codecs)
                .commands("a")
                .queries("b")
                .record(directory, "1");
        var check = UpgradeCheck.of(() -> new Machine<>(After.class, new After(Map.of())), codecs);

        assertThatThrownBy(() -> check.verify(directory))
                .hasMessageContaining("Decimal.balance was not stored when it was zero");
        assertThatThrownBy(() -> check.allowFormatChange("1").verify(directory))
                .hasMessageContaining("Decimal.balance");

        // Release 0.3.0 recorded no formats.
        Path file = directory.resolve("1.recording");
        Files.write(
                file,
                Files.readAllLines(file).stream()
                        .filter(line -> !line.startsWith("format"))
                        .toList());
        check.verify(directory);
    }
}
