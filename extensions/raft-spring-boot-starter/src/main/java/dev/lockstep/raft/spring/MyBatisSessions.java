package dev.lockstep.raft.spring;

import org.mybatis.spring.SqlSessionHolder;

/** Keeps MyBatis from answering a locked method's query with its caller's result. */
final class MyBatisSessions {
    private MyBatisSessions() {}

    static void clearCache(Object resource) {
        if (resource instanceof SqlSessionHolder holder) {
            holder.getSqlSession().clearCache();
        }
    }
}
