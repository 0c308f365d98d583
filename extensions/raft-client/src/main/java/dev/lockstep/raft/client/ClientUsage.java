package dev.lockstep.raft.client;

import dev.lockstep.raft.spi.ResourceUse;
import java.util.List;
import java.util.function.ToLongFunction;

/** What each client held at one moment. Immutable, so that any thread can report it. */
record ClientUsage(List<Client> clients, long subscriptionLimitBytes) {
    /** One client's holdings. {@code bytes} includes {@code subscriptionBytes}. */
    record Client(
            String name,
            long bytes,
            long requests,
            long sessions,
            long subscriptions,
            long subscriptionBytes) {}

    List<ResourceUse> resources() {
        return List.of(
                resource("memory", ResourceUse.BYTES, 0, Client::bytes),
                resource("requests", "requests", 0, Client::requests),
                resource("sessions", "sessions", 0, Client::sessions),
                resource("subscriptions", "subscriptions", 0, Client::subscriptions),
                resource(
                        "subscription-memory",
                        ResourceUse.BYTES,
                        subscriptionLimitBytes,
                        Client::subscriptionBytes));
    }

    private ResourceUse resource(
            String name, String unit, long limit, ToLongFunction<Client> amount) {
        return new ResourceUse(
                "client-server/" + name,
                unit,
                clients.stream().mapToLong(amount).sum(),
                limit,
                clients.stream()
                        .map(
                                client ->
                                        new ResourceUse.Owner(
                                                "client " + client.name,
                                                amount.applyAsLong(client)))
                        .toList());
    }
}
