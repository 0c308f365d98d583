package dev.lockstep.raft.admin.cluster;

import com.google.gson.Gson;
import com.google.gson.JsonObject;
import dev.lockstep.raft.admin.api.ClusterInfo;
import org.jspecify.annotations.Nullable;

/**
 * The response of {@code /v1/cluster}: a {@link ClusterInfo} with the further field {@code outage}.
 * That record is released, and so cannot gain a component.
 *
 * @param outage null if no member is missing
 */
public record ClusterView(ClusterInfo info, @Nullable Outage outage) {
    private static final Gson GSON = new Gson();
    private static final String OUTAGE = "outage";

    /** Reads a response. The outage is derived if the node runs a release before 0.10. */
    public static ClusterView fromJson(JsonObject json) {
        ClusterInfo info = GSON.fromJson(json, ClusterInfo.class);
        Outage outage = GSON.fromJson(json.get(OUTAGE), Outage.class);
        return new ClusterView(info, outage == null ? OutageAnalysis.derive(info) : outage);
    }

    public JsonObject toJson() {
        JsonObject json = GSON.toJsonTree(info).getAsJsonObject();
        if (outage != null) {
            json.add(OUTAGE, GSON.toJsonTree(outage));
        }
        return json;
    }
}
