<configuration>
    <appender name="stderr" class="ch.qos.logback.core.ConsoleAppender">
        <target>System.err</target>
        <encoder>
            <pattern>%d{HH:mm:ss.SSS} %-5level %msg%n</pattern>
        </encoder>
    </appender>
    <root level="${LOCKSTEP_LOG_LEVEL:-INFO}">
        <appender-ref ref="stderr"/>
    </root>
    <logger name="io.netty" level="WARN"/>
</configuration>
