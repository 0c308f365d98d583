package dev.lockstep.raft.admin.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A page of a map's keys, in order.
 *
 * @param entries the keys of this page
 * @param revision the revision of this page, in decimal
 * @param history the ID of the history to which the revision belongs
 * @param next the value of {@code after} for the next page, if there is one
 */
public record KeyPage(
        List<MapEntry> entries, String revision, @Nullable String history, @Nullable String next) {}
