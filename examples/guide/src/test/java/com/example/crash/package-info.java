/** Runs the samples' stores in processes that the tests kill. */
@NullMarked
package com.example.crash;

import org.jspecify.annotations.NullMarked;
