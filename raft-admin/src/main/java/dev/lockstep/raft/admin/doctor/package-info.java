/** The checks of {@code lockstep doctor}, as pure functions of the facts that nodes report. */
@NullMarked
package dev.lockstep.raft.admin.doctor;

import org.jspecify.annotations.NullMarked;
