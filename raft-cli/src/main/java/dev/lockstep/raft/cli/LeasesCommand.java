package dev.lockstep.raft.cli;

import dev.lockstep.raft.admin.api.LeasePage;
import dev.lockstep.raft.admin.api.RevokeRequest;
import dev.lockstep.raft.admin.api.RevokeResult;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code leases} commands. */
@Command(
        name = "leases",
        description = "Lists and revokes leases.",
        synopsisSubcommandLabel = "COMMAND")
final class LeasesCommand {
    private final Connection connection;
    private final Output output;

    LeasesCommand(Connection connection, Output output) {
        this.connection = connection;
        this.output = output;
    }

    @Command(description = "Lists the leases with their clients.")
    void list(@Mixin Paging paging, @Mixin CoordinationGroup.Selection selection) {
        CoordinationGroup group = selection.open(connection);
        Paging.Page<LeasePage.Lease> leases =
                paging.fetch(
                        output,
                        (after, limit) -> {
                            LeasePage page =
                                    group.get(
                                            "/v1/leases",
                                            Paging.query(after, limit),
                                            LeasePage.class);
                            return new Paging.Page<>(page.leases(), page.next());
                        });
        List<List<?>> rows = new ArrayList<>();
        for (LeasePage.Lease lease : leases.rows()) {
            rows.add(
                    List.of(
                            lease.id(),
                            client(lease.client()),
                            ttl(lease),
                            lease.revoked() ? "revoked" : "active",
                            lease.holding(),
                            lease.waiting()));
        }
        output.table(List.of("LEASE", "CLIENT", "TTL", "STATE", "HOLDS", "WAITS"), rows);
        output.json(new LeasePage(group.name, leases.rows(), leases.next()));
    }

    @Command(
            description =
                    "Stops the renewal of a lease, which then ends with its locks and keys within its TTL.")
    void revoke(
            @Parameters(paramLabel = "LEASE", description = "The lease's ID.") long id,
            @Option(
                            names = "--force",
                            description =
                                    "End it at once, although its client may still be working.")
                    boolean force,
            @Option(names = "--yes", description = "Do not ask for confirmation.") boolean yes,
            @Mixin CoordinationGroup.Selection selection)
            throws IOException {
        CoordinationGroup group = selection.open(connection);
        if (!yes) {
            LeasePage.Lease lease =
                    group.get("/v1/leases", CoordinationGroup.parameter("id", id), LeasePage.class)
                            .leases()
                            .get(0);
            output.confirm(
                    "Lease "
                            + id
                            + " of "
                            + client(lease.client())
                            + " holds "
                            + Output.count(lease.holding(), "lock")
                            + ". Its locks pass on and its keys are deleted "
                            + (force
                                    ? "at once. Until the client notices, only fencing tokens keep it out."
                                    : "after its TTL of " + ttl(lease) + "."));
        }
        RevokeResult result =
                group.change(
                        "/v1/leases/revoke",
                        new RevokeRequest(group.name, Long.toString(id), force),
                        RevokeResult.class);
        output.text(
                "lease "
                        + id
                        + " of "
                        + client(result.lease().client())
                        + (result.ended()
                                ? " has ended"
                                : " is revoked, and ends after its TTL of " + ttl(result.lease())));
        output.json(result);
    }

    static String client(String name) {
        return name.isEmpty() ? "(unnamed)" : name;
    }

    private static String ttl(LeasePage.Lease lease) {
        long millis = lease.ttlMillis();
        return millis % 1000 == 0 ? millis / 1000 + "s" : millis + "ms";
    }
}
