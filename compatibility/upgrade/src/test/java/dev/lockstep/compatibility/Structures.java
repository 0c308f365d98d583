package dev.lockstep.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The structures that a released and a current {@link CatalogClient} have created. */
final class Structures {
    private final Program oldClient;
    private final Program newClient;
    private final Map<String, String> descriptions = new LinkedHashMap<>();
    private final Map<String, Program> owners = new LinkedHashMap<>();

    Structures(Program oldClient, Program newClient) {
        this.oldClient = oldClient;
        this.newClient = newClient;
    }

    /** Creates one of each structure with each client. */
    void create(String name) throws Exception {
        create(oldClient, name + "-old");
        create(newClient, name + "-new");
    }

    private void create(Program client, String name) throws Exception {
        String description = client.ask("create " + name);
        descriptions.put(name, description);
        owners.put(name, client);
        assertThat(description)
                .startsWith("locked=true permits=1 long=42 tokens=2 kept=second ")
                .contains("answer=" + descriptions.size() + " ", "key=leased")
                .contains(
                        "latch=2 keys=[expiring, guarded, ids] revoked=true lostLeases=0,1 debtDays=93")
                .doesNotContain("temporary");
    }

    void assertUnchanged(Program... clients) throws Exception {
        for (Program client : clients) {
            for (String name : descriptions.keySet()) {
                assertUnchanged(client, name);
            }
        }
    }

    void assertUnchanged(Program client, String name) throws Exception {
        assertThat(client.ask("describe " + name)).isEqualTo(descriptions.get(name));
    }

    /** Releases what the oldest name holds, records its new description and returns the name. */
    String releaseOldest() throws Exception {
        String name = owners.keySet().iterator().next();
        release(name);
        descriptions.put(name, newClient.ask("describe " + name));
        return name;
    }

    void releaseAll() throws Exception {
        for (String name : List.copyOf(owners.keySet())) {
            release(name);
        }
    }

    private void release(String name) throws Exception {
        assertThat(owners.remove(name).ask("release " + name))
                .as(name)
                .isEqualTo("handedOver=[true, true, true] lease=true watched=[leased]");
    }
}
