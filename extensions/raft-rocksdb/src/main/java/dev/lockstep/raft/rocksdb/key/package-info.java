/** The order-preserving encoding of composite keys. */
@NullMarked
package dev.lockstep.raft.rocksdb.key;

import org.jspecify.annotations.NullMarked;
