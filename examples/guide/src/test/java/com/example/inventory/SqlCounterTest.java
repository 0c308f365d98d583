package com.example.inventory;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class SqlCounterTest {
    @Test
    void syncRunsACheckpointOnItsOwnConnection() throws Exception {
        List<String> executed = new ArrayList<>();
        new SqlCounter(connection(new ArrayList<>()), connection(executed)).sync();
        assertThat(executed).containsExactly("CHECKPOINT SYNC");
    }

    private static Connection connection(List<String> executed) {
        return fake(
                Connection.class,
                (self, method, arguments) ->
                        method.getName().equals("prepareStatement")
                                ? statement((String) arguments[0], executed)
                                : null);
    }

    private static PreparedStatement statement(String sql, List<String> executed) {
        return fake(
                PreparedStatement.class,
                (self, method, arguments) ->
                        method.getName().equals("execute") ? executed.add(sql) : null);
    }

    private static <T> T fake(Class<T> type, InvocationHandler handler) {
        ClassLoader loader = SqlCounterTest.class.getClassLoader();
        return type.cast(Proxy.newProxyInstance(loader, new Class<?>[] {type}, handler));
    }
}
