/** The Java samples of the guides and the operations pages. */
@NullMarked
package com.example.inventory;

import org.jspecify.annotations.NullMarked;
