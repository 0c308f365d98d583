package dev.lockstep.raft.coordination.state.structure;

/**
 * A right that a request needs, or that a policy grants.
 *
 * @param writes whether it includes changes
 * @param map the map for {@link Scope#KEYS}; otherwise empty
 * @param prefix the start of all the keys or names concerned
 */
public record Right(Scope scope, boolean writes, String map, String prefix) {
    /** The right to open sessions and leases, and to act under the client's own leases. */
    public static final Right OWN_LEASES = new Right(Scope.OWN_LEASES, true, "", "");

    public static final Right INSPECTION = new Right(Scope.INSPECTION, false, "", "");
    public static final Right REVOCATION = new Right(Scope.REVOCATION, true, "", "");

    /** The things to which a right applies. */
    public enum Scope {
        KEYS,
        /** The structures other than maps. */
        NAMES,
        OWN_LEASES,
        INSPECTION,
        REVOCATION
    }

    public static Right keys(boolean writes, String map, String prefix) {
        return new Right(Scope.KEYS, writes, map, prefix);
    }

    public static Right names(boolean writes, String prefix) {
        return new Right(Scope.NAMES, writes, "", prefix);
    }

    public boolean includes(Right other) {
        return scope == other.scope
                && (writes || !other.writes)
                && map.equals(other.map)
                && other.prefix.startsWith(prefix);
    }

    /** Names the right by the policy builder's method that grants it. The text is not escaped. */
    public String describe() {
        return switch (scope) {
            case KEYS ->
                    (writes ? "writeKeys" : "readKeys")
                            + " for '"
                            + prefix
                            + "' in map '"
                            + map
                            + "'";
            case NAMES -> (writes ? "use" : "observe") + " for '" + prefix + "'";
            case OWN_LEASES -> "writeKeys or use, which leases need";
            case INSPECTION -> "inspect";
            case REVOCATION -> "revokeLeases";
        };
    }
}
