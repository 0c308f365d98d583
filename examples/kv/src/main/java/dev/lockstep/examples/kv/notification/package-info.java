/** Keyspace notifications: the replicated setting, and the events that the store publishes. */
@NullMarked
package dev.lockstep.examples.kv.notification;

import org.jspecify.annotations.NullMarked;
