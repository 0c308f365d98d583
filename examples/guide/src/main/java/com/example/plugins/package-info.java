/** A log store on SQLite and a transport on JDK sockets, as starting points for plug-ins. */
@NullMarked
package com.example.plugins;

import org.jspecify.annotations.NullMarked;
