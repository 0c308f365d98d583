/** A bank that is sharded over groups and stored in RocksDB. */
@NullMarked
package dev.lockstep.examples.bank;

import org.jspecify.annotations.NullMarked;
