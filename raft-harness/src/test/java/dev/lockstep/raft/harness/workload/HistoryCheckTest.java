package dev.lockstep.raft.harness.workload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.harness.history.Call;
import dev.lockstep.raft.harness.history.HistoryWriter;
import dev.lockstep.raft.harness.history.Request;
import dev.lockstep.raft.harness.history.Response;
import dev.lockstep.raft.testkit.check.Verdict;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HistoryCheckTest {
    @TempDir Path directory;

    /** The operations run in sequence. The last gets a wrong result, and then a right one. */
    @ParameterizedTest(name = "{0}: {1}")
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
            register | stale read       | write 1=OK, write 2=OK, read=                | 1      | 2
            register | two swaps win    | write 1=OK, cas 1 2=true, cas 1 3=           | true   | false
            register | swap refused     | write 1=OK, cas 1 2=                         | false  | true
            register | failed write     | write 1=OK, write 2=fail, read=              | 2      | 1
            register | dirty read       | write 1=OK, write 2=unknown, read=2, read=   | 1      | 2
            counter  | lost increment   | increment 5=5, increment 7=                  | 7      | 12
            counter  | applied twice    | increment 5=5, increment 7=unknown, read=    | 19     | 12
            counter  | stale read       | increment 5=5, increment 7=12, read=         | 5      | 12
            set      | lost element     | add 10=OK, add 2=OK, add 9=OK, read=         | 2 10   | 2 9 10
            set      | invented element | add 1=OK, add 2=unknown, read=               | 1 3    | 1
            set      | dirty read       | add 1=OK, add 2=unknown, read=1 2, read=     | 1      | 1 2
            append   | reordered        | append 1;=2, append 2;=4, read=              | 2;1;   | 1;2;
            append   | duplicated       | append 1;=2, append 2;=unknown, read=        | 1;2;2; | 1;2;
            append   | lost append      | append 1;=2, append 2;=                      | 2      | 4
            bank     | half a transfer  | transfer 0 1 5=unknown, read=                | 995 1000 1000 | 995 1005 1000
            bank     | lost transfer    | transfer 0 1 5=995, read=                    | 1000 1000 1000 | 995 1005 1000
            bank     | aborted, applied | transfer 0 1 5=fail, read=                   | 995 1005 1000 | 1000 1000 1000
            bank     | stale balance    | transfer 0 1 5=995, transfer 0 2 7=          | 993 | 988
            bank     | overdraft        | transfer 0 1 600=400, transfer 0 2 401=      | -1 | declined
            bank     | wrongly declined | transfer 0 1 600=400, transfer 0 2 400=      | declined | 0
            """)
    void findsAnomaly(String workload, String anomaly, String script, String wrong, String right)
            throws IOException {
        CheckResult result = check(workload, script + wrong);
        assertThat(result.kind()).as(anomaly).isEqualTo(Verdict.Kind.VIOLATED);
        assertThat(result.involved().get(0).response()).isEqualTo(Response.ok(wrong));
        assertThat(check(workload, script + right).kind()).isNotEqualTo(Verdict.Kind.VIOLATED);
    }

    @Test
    void namesTheLostWriteAmongMany() throws IOException {
        String adds =
                IntStream.rangeClosed(1, 9)
                        .mapToObj(i -> "add " + i + "=OK, ")
                        .collect(Collectors.joining());
        CheckResult result =
                check("set", adds + "read=1 2 3 4 5 6 7 8 9, ".repeat(20) + "read=1 3 4 5 6 7 8 9");
        assertThat(result.involved())
                .map(call -> call.request().toString())
                .containsExactly("read k", "add k 2", "add k 8", "add k 9");
    }

    @Test
    void namesOneOfTheReadsThatSawALostValue() throws IOException {
        CheckResult result =
                check(
                        "register",
                        "write 1=OK, write 2=unknown, " + "read=2, ".repeat(20) + "read=1");
        assertThat(result.involved())
                .map(call -> call.response().value())
                .containsExactly("1", "OK", "timeout", "2");
    }

    @Test
    void namesAFailedWriteThatTookEffect() throws IOException {
        assertThat(check("register", "write 2=fail, read=2").explanation())
                .contains("write k 2 -> FAILED");
    }

    @Test
    void historyWithoutAWriteOrAFinalReadIsUndecided() throws IOException {
        assertThat(check("counter", "increment 1=fail, read=0").kind())
                .isEqualTo(Verdict.Kind.UNDECIDED);
        assertThat(check("counter", "increment 1=1, read=fail").kind())
                .isEqualTo(Verdict.Kind.UNDECIDED);
        assertThat(check("counter", "increment 1=1, read=1").passed()).isTrue();
    }

    @Test
    void rejectsOperationsThatNoWorkloadDefines() {
        assertThatThrownBy(() -> check("queue", "read=1"))
                .hasMessageContaining("line 1: workload 'queue'");
        assertThatThrownBy(() -> check("set", "read=, pop=1"))
                .hasMessageContaining("line 2: the set workload has no operation");
        assertThatThrownBy(() -> check("set", "add x=OK"))
                .hasMessageContaining("'x' is not an integer");
    }

    @Test
    void acceptsConcurrentClientsWithManyUnknownOutcomes() throws IOException {
        Path file = directory.resolve("generated.ndjson");
        GeneratedHistory.write(file, 3000, 0.2);
        assertThat(HistoryCheck.check(file, Workloads.all()))
                .hasSize(4)
                .allMatch(result -> result.passed() && result.unknown() > 100);
    }

    private CheckResult check(String workload, String script) throws IOException {
        Path file = directory.resolve("history.ndjson");
        String[] steps = script.split(", ", -1);
        try (HistoryWriter history = new HistoryWriter(file)) {
            for (int i = 0; i < steps.length; i++) {
                String[] sides = steps[i].split("=", -1);
                List<String> words = List.of(sides[0].split(" ", -1));
                Request request =
                        new Request(workload, "k", words.get(0), words.subList(1, words.size()));
                Response response =
                        switch (sides[1]) {
                            case "fail" -> Response.failed("refused");
                            case "unknown" -> Response.unknown("timeout");
                            default -> Response.ok(sides[1]);
                        };
                history.write(
                        new Call(
                                i,
                                "n1",
                                request,
                                response,
                                2L * i,
                                2L * i + 1,
                                request.isRead() && i == steps.length - 1));
            }
        }
        return HistoryCheck.check(file, Workloads.named("all,bank")).get(0);
    }
}
