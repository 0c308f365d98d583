package dev.lockstep.raft.harness.coordination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.harness.history.Call;
import dev.lockstep.raft.harness.history.HistoryWriter;
import dev.lockstep.raft.harness.history.Request;
import dev.lockstep.raft.harness.history.Response;
import dev.lockstep.raft.harness.workload.CheckResult;
import dev.lockstep.raft.harness.workload.HistoryCheck;
import dev.lockstep.raft.testkit.check.Verdict;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Checks saved histories of sequential calls, each written as "client function argument result".
 * The step "wait N" lets N milliseconds pass.
 */
class ScenarioChecksTest {
    private static final String WATCHED =
            "1 watch - 0; 2 watch - 0; 0 put a 1; 0 put b 2; 1 read a 1; 1 read b 2; ";

    private static final String FENCED =
            "1 acquire - 1; 2 acquire - 2; 2 write 2 accepted; 1 write 1 fenced; ";

    @TempDir Path directory;

    @ParameterizedTest
    @CsvSource({
        "2 acquire - 6; 2 write 6 accepted; 1 write 5 fenced; 1 read 5 lost, LINEARIZABLE, 1 stale",
        "1 write 5 accepted, UNDECIDED, no paused holder",
        "2 acquire - 5, VIOLATED, granted twice",
        "2 acquire - 4, VIOLATED, lower token",
        "2 acquire - 6; 1 read 5 held, VIOLATED, at once",
        "2 acquire - 6; 2 write 6 accepted; 1 write 5 accepted, VIOLATED, stale write was accepted",
        "1 write 5 fenced, VIOLATED, current write was rejected",
        "1 write 9 accepted, VIOLATED, never granted",
        "3 work outage overlapped, VIOLATED, worked at once",
        "2 acquire - 6; 2 write 6 accepted; 1 write 5 fenced; 3 work outage alone, LINEARIZABLE, 1 outages and 0 shutdowns"
    })
    void lockCheckAcceptsOnlyValidHistories(String calls, Verdict.Kind kind, String explanation)
            throws IOException {
        CheckResult result = check("lock", "1 acquire - 5; 1 read 5 held; " + calls);
        assertThat(result.explanation()).contains(explanation);
        assertThat(result.kind()).isEqualTo(kind);
    }

    @ParameterizedTest
    @CsvSource({
        "1 acquire-read - 5; 2 acquire-read - 6; 1 holds-read 5 held, LINEARIZABLE, 1 seen shared",
        "1 acquire-write - 5; 2 acquire-read - 6; 1 holds-read 5 held, LINEARIZABLE, 1 write locks",
        "1 acquire-write - 5; 2 acquire-write - 6; 1 holds-write 5 lost, LINEARIZABLE, 2 write",
        "1 acquire-write - 5; 2 acquire - 6; 1 holds-write 5 held, LINEARIZABLE, 1 write",
        "1 acquire-write - 5; 2 acquire-read - 6; 1 holds-write 5 held, VIOLATED, a writer overl",
        "1 acquire-write - 5; 2 acquire-write - 6; 1 holds-write 5 held, VIOLATED, a writer overl",
        "1 acquire-read - 5; 2 acquire-write - 6; 1 holds-read 5 held, VIOLATED, a reader overl",
        "1 acquire-write - 5; 2 acquire-write - 6; 1 holds-read 5 held, VIOLATED, a reader overl",
        "1 acquire-read - 5; 1 holds-write 5 held, VIOLATED, never granted",
        "1 acquire-read - 5; 2 acquire-read - 5, VIOLATED, granted twice",
        "1 acquire-read - 5; 2 acquire-write - 4, VIOLATED, lower token"
    })
    void readWriteLockCheckAcceptsOnlyValidHistories(
            String calls, Verdict.Kind kind, String explanation) throws IOException {
        CheckResult result = check("lock", FENCED + calls);
        assertThat(result.explanation()).contains(explanation);
        assertThat(result.kind()).isEqualTo(kind);
    }

    @ParameterizedTest
    @CsvSource({
        "1 lose-lease - -, VIOLATED",
        "1 overload - 1000; 1 lose-lease - -, VIOLATED",
        "1 lose-lease - -; 9 fault - true; 9 fault - false, VIOLATED",
        "9 fault - true; wait 9000; 1 lose-lease - -; 9 fault - false, LINEARIZABLE",
        "9 fault - true; wait 9000; 1 lose-lease - -, LINEARIZABLE",
        "9 fault - true; 9 fault - false; wait 1999; 1 lose-lease - -, LINEARIZABLE",
        "9 fault - true; 9 fault - false; wait 2001; 1 lose-lease - -; 9 fault - true, VIOLATED",
        "1 pause - -; wait 1999; 1 lose-lease - -, LINEARIZABLE",
        "1 pause - -; wait 2001; 1 lose-lease - -, VIOLATED",
        "1 lose-lease - -; 1 pause - -, VIOLATED",
        "2 pause - -; 1 lose-lease - -, VIOLATED"
    })
    void lostLeaseNeedsAFaultOrAPauseOfItsClient(String calls, Verdict.Kind kind)
            throws IOException {
        CheckResult result = check("lock", FENCED + calls);
        assertThat(result.kind()).isEqualTo(kind);
        assertThat(result.explanation())
                .contains(kind == Verdict.Kind.VIOLATED ? "lease was lost" : "1 leases lost");
    }

    @ParameterizedTest
    @CsvSource({
        "8 probe-machine - fail; wait 1999; 1 lose-lease - -, 1 in 0 s on a starved machine",
        "8 probe-machine - fail; wait 2001; 1 lose-lease - -, lease was lost",
        "1 lose-lease - -; 8 probe-machine - fail, lease was lost"
    })
    void starvationExplainsOnlyALossWithinOneTtl(String calls, String explanation)
            throws IOException {
        assertThat(check("lock", FENCED + calls).explanation()).contains(explanation);
    }

    @ParameterizedTest
    @CsvSource({
        "2 read a 1; 2 read b 2, LINEARIZABLE, 2 watchers agree on 2 writes",
        "2 read a 1; 2 read b 2; 0 put c unknown; 2 read c 3, LINEARIZABLE, 3 writes",
        "2 watch - 1; 2 read b 2, LINEARIZABLE, skipped 1",
        "2 watch - 2, UNDECIDED, too little",
        "2 read b 2, VIOLATED, missed a write",
        "2 read a 1, VIOLATED, never reached",
        "2 read a 1; 2 read a 1; 2 read b 2, VIOLATED, repeated",
        "2 read b 1; 2 read a 2, VIOLATED, same revision",
        "1 read b 3, VIOLATED, two revisions",
        "0 put c 4; 0 put d 3, VIOLATED, lower revision",
        "0 put c fail; 1 read c 3, VIOLATED, write that failed",
        "1 read c 3, VIOLATED, never made"
    })
    void watchCheckAcceptsOnlyValidHistories(String calls, Verdict.Kind kind, String explanation)
            throws IOException {
        CheckResult result = check("watch", WATCHED + calls);
        assertThat(result.explanation()).contains(explanation);
        assertThat(result.kind()).isEqualTo(kind);
    }

    @Test
    void malformedCallIsNamed() {
        assertThatThrownBy(() -> check("lock", "1 acquire - x"))
                .hasMessageContainingAll("'x' is not a number", "client 1");
    }

    private CheckResult check(String workload, String calls) throws IOException {
        Path file = directory.resolve("history");
        try (HistoryWriter history = new HistoryWriter(file)) {
            long now = 0;
            for (String call : calls.split("; ", -1)) {
                String[] words = call.split(" ", -1);
                if (words[0].equals("wait")) {
                    now += Long.parseLong(words[1]) * 1_000_000;
                    continue;
                }
                Response response =
                        switch (words[3]) {
                            case "fail" -> Response.failed("");
                            case "unknown" -> Response.unknown("");
                            default -> Response.ok(words[3]);
                        };
                history.write(
                        new Call(
                                Integer.parseInt(words[0]),
                                "any",
                                Request.of(workload, "key", words[1], words[2]),
                                response,
                                now,
                                now + 1,
                                false));
                now += 2;
            }
        }
        return HistoryCheck.check(file, List.of(), CoordinationApplication.scenarios()).get(0);
    }
}
