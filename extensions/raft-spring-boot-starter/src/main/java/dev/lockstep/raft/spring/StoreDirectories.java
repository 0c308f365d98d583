package dev.lockstep.raft.spring;

import java.nio.file.Path;

/**
 * Gives each group's store, such as that of a {@code RocksStateMachine}, its own directory. A state
 * machine bean may depend on this bean. Thread-safe.
 *
 * <p>The directories are in {@code lockstep.stores.directory}. With {@code lockstep.temporary},
 * they are new in each application context, and are deleted when it closes.
 */
@FunctionalInterface
public interface StoreDirectories {
    /**
     * Returns the absolute path of a group's directory, without creating it.
     *
     * @param group the group's name, which is the name of its state machine bean
     * @throws IllegalArgumentException if the name is not valid for a group and a directory
     */
    Path of(String group);
}
