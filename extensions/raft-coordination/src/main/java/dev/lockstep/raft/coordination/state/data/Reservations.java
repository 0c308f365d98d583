package dev.lockstep.raft.coordination.state.data;

import dev.lockstep.raft.coordination.state.structure.Wire;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.NavigableMap;
import java.util.SortedMap;
import java.util.TreeMap;

/** The reservations of one bucket that can still be cancelled, by log index. */
final class Reservations {
    private final NavigableMap<Long, Long> unitsById = new TreeMap<>();
    private long totalUnits;

    void add(long id, long units) {
        unitsById.put(id, units);
        totalUnits += units;
    }

    /** Returns the units of a reservation, or 0 if there is none. */
    long unitsOf(long id) {
        return unitsById.getOrDefault(id, 0L);
    }

    void remove(long id) {
        totalUnits -= unitsOf(id);
        unitsById.remove(id);
    }

    /** Drops those that are due: the later ones alone account for the bucket's debt. */
    void dropDue(long debtUnits) {
        while (!unitsById.isEmpty()
                && totalUnits - unitsById.firstEntry().getValue() >= debtUnits) {
            remove(unitsById.firstKey());
        }
    }

    int size() {
        return unitsById.size();
    }

    /** Captures the state for writing on another thread. */
    Wire.Writer snapshot() {
        SortedMap<Long, Long> copy = new TreeMap<>(unitsById);
        return out -> {
            out.writeInt(copy.size());
            for (var reservation : copy.entrySet()) {
                out.writeLong(reservation.getKey());
                out.writeLong(reservation.getValue());
            }
        };
    }

    static Reservations read(DataInputStream in) throws IOException {
        Reservations reservations = new Reservations();
        for (int left = in.readInt(); left > 0; left--) {
            reservations.add(in.readLong(), in.readLong());
        }
        return reservations;
    }
}
