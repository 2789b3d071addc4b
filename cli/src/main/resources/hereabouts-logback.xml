<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <turboFilter class="io.hereabouts.cli.OutOfMemoryExit"/>
  <appender name="stderr" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{"yyyy-MM-dd'T'HH:mm:ss.SSSXXX"} %-5level %logger{0} - %msg%n</pattern>
    </encoder>
  </appender>
  <logger name="io.hereabouts" level="${HEREABOUTS_LOG:-WARN}"/>
  <logger name="hereabouts.connections" level="${HEREABOUTS_LOG_CONNECTIONS:-OFF}"/>
  <!-- Kafka would warn about things that the embedded stack does on purpose. -->
  <logger name="org.apache.kafka" level="ERROR"/>
  <logger name="kafka" level="ERROR"/>
  <!-- Logs a NotControllerException if the embedded controller registers itself while it still replays its log. Kafka
       retries that request. The error of any other request also reaches the client that has sent it. -->
  <logger name="kafka.server.ControllerApis" level="OFF"/>
  <!-- Logs an error for each index that Kafka rebuilds. A failure to load a log also ends the start. -->
  <logger name="org.apache.kafka.storage.internals.log.LogLoader" level="OFF"/>
  <!-- Warns about a timestamp that is only milliseconds ahead of the file system clock. -->
  <logger name="LogFutureTimestampLogger" level="ERROR"/>
  <!-- Warns when a consumer asks for the end offsets of partitions that it is about to read. -->
  <logger name="org.apache.kafka.clients.consumer.internals.OffsetFetcherUtils" level="ERROR"/>
  <!-- Reports a state store as corrupted when it only has to be restored after the process was killed. Real failures
       are logged by our own exception handlers. -->
  <logger name="org.apache.kafka.streams.processor.internals.TaskManager" level="OFF"/>
  <logger name="com.hivemq" level="ERROR"/>
  <!-- Warns on a machine that has only a loopback interface, although a random id serves Netty equally well. -->
  <logger name="io.netty.util.internal.MacAddressUtil" level="ERROR"/>
  <!-- The connection pool would warn about every broken connection. Hereabouts itself logs a database outage once. -->
  <logger name="com.zaxxer.hikari" level="ERROR"/>
  <!-- Flyway would log each notice of PostgreSQL as a warning, such as that the extension postgis already exists. -->
  <logger name="org.flywaydb" level="ERROR"/>
  <root level="WARN">
    <appender-ref ref="stderr"/>
  </root>
</configuration>
