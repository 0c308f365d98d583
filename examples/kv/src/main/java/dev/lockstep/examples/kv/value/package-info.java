/**
 * Pure functions on string values. Logged operations depend on their results, which must therefore
 * be the same on every platform and in every version.
 */
@NullMarked
package dev.lockstep.examples.kv.value;

import org.jspecify.annotations.NullMarked;
