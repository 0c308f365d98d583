package dev.lockstep.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The structures that a released and a current {@link CoordinationClient} have created. */
final class Structures {
    private final Program oldClient;
    private final Program newClient;
    private final Map<String, String> descriptions = new LinkedHashMap<>();
    private final Map<String, Program> owners = new LinkedHashMap<>();

    Structures(Program oldClient, Program newClient) {
        this.oldClient = oldClient;
        this.newClient = newClient;
    }

    /** Creates one of each structure with each client, and returns their descriptions. */
    List<String> create(String name) throws Exception {
        return List.of(create(oldClient, name + "-old"), create(newClient, name + "-new"));
    }

    String create(Program client, String name) throws Exception {
        String description = client.ask("create " + name);
        descriptions.put(name, description);
        owners.put(name, client);
        assertThat(description)
                .startsWith("locked=true permits=1 long=42 tokens=2 kept=second ")
                .contains("answer=" + descriptions.size() + " ", "key=leased")
                .doesNotContain("temporary");
        return description;
    }

    int size() {
        return descriptions.size();
    }

    /** Returns the current descriptions, which later changes leave alone. */
    Structures copy() {
        Structures copy = new Structures(oldClient, newClient);
        copy.descriptions.putAll(descriptions);
        return copy;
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
