/** State machines whose commands, queries and state are records, stored as JSON. */
@SuppressWarnings("requires-automatic") // only Kotlin applications have that library
module dev.lockstep.raft.jackson {
    requires transitive dev.lockstep.raft.core;
    requires transitive com.fasterxml.jackson.annotation;
    requires com.fasterxml.jackson.core;
    requires org.slf4j;
    requires static org.jspecify;
    requires static kotlin.metadata.jvm;
    requires static kotlin.stdlib;

    exports dev.lockstep.raft.jackson;
}
