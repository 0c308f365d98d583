/** The application that every consumer project compiles and runs. */
@NullMarked
package dev.lockstep.consumers;

import org.jspecify.annotations.NullMarked;
