<!-- To the console alone: a container's log is Docker's.  The edge logs discarded messages itself. -->
<configuration>
    <appender name="CONSOLE" class="ch.qos.logback.core.ConsoleAppender">
        <encoder>
            <pattern>%d{HH:mm:ss.SSS} %-5level %logger{0} - %msg%n%ex</pattern>
        </encoder>
    </appender>
    <logger name="event.client-connected" level="OFF"/>
    <logger name="event.client-disconnected" level="OFF"/>
    <logger name="event.message-dropped" level="OFF"/>
    <logger name="event.client-session-expired" level="OFF"/>
    <logger name="org.apache.kafka" level="ERROR"/>
    <logger name="jetbrains.exodus" level="WARN"/>
    <logger name="oshi" level="ERROR"/>
    <root level="${HIVEMQ_LOG_LEVEL:-INFO}">
        <appender-ref ref="CONSOLE"/>
    </root>
</configuration>
