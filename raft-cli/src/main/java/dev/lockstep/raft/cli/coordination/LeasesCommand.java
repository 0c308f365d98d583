package dev.lockstep.raft.cli.coordination;

import dev.lockstep.raft.admin.api.LeasePage;
import dev.lockstep.raft.admin.api.RevokeResult;
import dev.lockstep.raft.admin.coordination.RevokeRequest;
import dev.lockstep.raft.cli.console.CommandException;
import dev.lockstep.raft.cli.console.Exit;
import dev.lockstep.raft.cli.console.Output;
import dev.lockstep.raft.cli.remote.Connection;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code leases} commands. */
@Command(
        name = "leases",
        description = "Lists and revokes leases.",
        synopsisSubcommandLabel = "COMMAND")
public final class LeasesCommand {
    private static final String AT_ONCE =
            "at once. Until the client notices, only fencing tokens keep it out.";
    private static final String OWNER =
            "The leases of a client with a policy, by the name or '#hash' that 'resources' shows.";

    private final Connection connection;
    private final Output output;

    public LeasesCommand(Connection connection, Output output) {
        this.connection = connection;
        this.output = output;
    }

    @Command(description = "Lists the leases with their clients.")
    void list(
            @Option(names = "--owner", paramLabel = "OWNER", description = OWNER)
                    @Nullable String owner,
            @Mixin Paging paging,
            @Mixin CoordinationGroup.Selection selection) {
        CoordinationGroup group = selection.open(connection);
        Paging.Page<LeasePage.Lease> leases =
                paging.fetch(output, (after, limit) -> page(group, owner, after, limit));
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
            @Parameters(paramLabel = "LEASE", arity = "0..1", description = "The lease's ID.")
                    @Nullable Long id,
            @Option(names = "--owner", paramLabel = "OWNER", description = OWNER)
                    @Nullable String owner,
            @Option(
                            names = "--force",
                            description =
                                    "End it at once, although its client may still be working.")
                    boolean force,
            @Option(names = "--yes", description = "Do not ask for confirmation.") boolean yes,
            @Mixin CoordinationGroup.Selection selection)
            throws IOException {
        if (id != null && owner == null) {
            revokeOne(selection.open(connection), id, force, yes);
        } else if (id == null && owner != null) {
            revokeAll(selection.open(connection), owner, force, yes);
        } else {
            throw new CommandException(Exit.USAGE, "give either a LEASE or --owner");
        }
    }

    private void revokeOne(CoordinationGroup group, long id, boolean force, boolean yes)
            throws IOException {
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
                            + (force ? AT_ONCE : "after its TTL of " + ttl(lease) + "."));
        }
        RevokeResult result = send(group, Long.toString(id), force);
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

    /** Lists first, so that it ends although the owner keeps taking leases. */
    private void revokeAll(CoordinationGroup group, String owner, boolean force, boolean yes)
            throws IOException {
        List<LeasePage.Lease> leases =
                Paging.all(output, (after, limit) -> page(group, owner, after, limit));
        if (leases.isEmpty()) {
            throw new CommandException(
                    Exit.REFUSED,
                    "group "
                            + group.name
                            + " has no lease of owner '"
                            + owner
                            + "'; nothing was done. Use the name or '#hash' that 'lockstep"
                            + " resources' shows after 'client'");
        }
        String subject = Output.count(leases.size(), "lease") + " of owner '" + owner + "'";
        if (!yes) {
            output.confirm(
                    "This revokes "
                            + subject
                            + ", holding "
                            + Output.count(
                                    leases.stream().mapToInt(LeasePage.Lease::holding).sum(),
                                    "lock")
                            + ". Their locks pass on and their keys are deleted "
                            + (force ? AT_ONCE : "after their TTL."));
        }
        for (int done = 0; done < leases.size(); done++) {
            String id = leases.get(done).id();
            try {
                send(group, id, force);
            } catch (CommandException e) {
                if (e.exit != Exit.REFUSED || !hasEnded(group, owner, id)) {
                    if (done > 0) {
                        output.warn(
                                "revoked "
                                        + done
                                        + " of "
                                        + subject
                                        + " before the failure; run the command again");
                    }
                    throw e;
                }
            }
        }
        output.text(
                force ? "ended " + subject : "revoked " + subject + "; each ends after its TTL");
        output.json(new LeasePage(group.name, leases, null));
    }

    private static boolean hasEnded(CoordinationGroup group, String owner, String id) {
        return page(group, owner, Long.toString(Long.parseLong(id) - 1), 1).rows().stream()
                .noneMatch(lease -> lease.id().equals(id));
    }

    private static RevokeResult send(CoordinationGroup group, String id, boolean force) {
        return group.change(
                "/v1/leases/revoke", new RevokeRequest(group.name, id, force), RevokeResult.class);
    }

    private static Paging.Page<LeasePage.Lease> page(
            CoordinationGroup group, @Nullable String owner, @Nullable String after, int limit) {
        LeasePage page =
                group.get(
                        owner == null ? "/v1/leases" : "/v1/leases/owned",
                        CoordinationGroup.parameter("owner", owner) + Paging.query(after, limit),
                        LeasePage.class);
        return new Paging.Page<>(page.leases(), page.next());
    }

    static String client(String name) {
        return name.isEmpty() ? "(unnamed)" : name;
    }

    private static String ttl(LeasePage.Lease lease) {
        long millis = lease.ttlMillis();
        return millis % 1000 == 0 ? millis / 1000 + "s" : millis + "ms";
    }
}
