/**
 * The requests and responses of the admin endpoint's JSON API. Component names are the JSON field
 * names. See {@code docs/reference/admin-api.md} for the routes.
 */
@NullMarked
package dev.lockstep.raft.admin.api;

import org.jspecify.annotations.NullMarked;
