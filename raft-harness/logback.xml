<!-- Logging for the run script. It is outside the jar, so that it cannot affect applications. -->
<configuration>
    <appender name="stderr" class="ch.qos.logback.core.ConsoleAppender">
        <target>System.err</target>
        <encoder>
            <pattern>%level %logger{0}: %msg%n</pattern>
        </encoder>
    </appender>
    <root level="WARN">
        <appender-ref ref="stderr"/>
    </root>
    <!-- The harness reports container failures itself. -->
    <logger name="org.testcontainers" level="OFF"/>
    <logger name="tc" level="OFF"/>
    <!-- The lock workload loses leases on purpose. -->
    <logger name="dev.lockstep.raft.coordination.client.lease.LeaseKeeper" level="ERROR"/>
</configuration>
