<?xml version="1.0" encoding="UTF-8"?>
<!-- The logs of all tests: quiet, unless -Dlockstep.log=DEBUG asks for more. -->
<configuration>
    <appender name="stderr" class="ch.qos.logback.core.ConsoleAppender">
        <target>System.err</target>
        <encoder>
            <pattern>%d{HH:mm:ss.SSS} %-5level [%thread] %logger{24} - %msg%n</pattern>
        </encoder>
    </appender>
    <!-- The storage tests corrupt thousands of logs, and each corruption is logged. -->
    <logger name="dev.lockstep.raft.storage" level="${lockstep.log:-OFF}"/>
    <!-- The bank logs a retry for each failure that its tests inject. -->
    <logger name="dev.lockstep.examples.bank" level="${lockstep.log:-ERROR}"/>
    <root level="${lockstep.log:-WARN}">
        <appender-ref ref="stderr"/>
    </root>
</configuration>
