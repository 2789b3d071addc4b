<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <groupId>io.hereabouts</groupId>
  <artifactId>hereabouts-parent</artifactId>
  <version>5.0.0-SNAPSHOT</version>
  <packaging>pom</packaging>
  <name>Hereabouts</name>
  <description>Spatially aware publish/subscribe for MQTT 5 on Kafka</description>
  <licenses>
    <license>
      <name>Apache-2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0.txt</url>
    </license>
  </licenses>

  <modules>
    <module>libs/model</module>
    <module>tests/testkit</module>
    <module>schemas</module>
    <module>libs/runtime</module>
    <module>libs/table</module>
    <module>libs/cluster</module>
    <module>libs/security</module>
    <module>libs/edge-api</module>
    <module>libs/rules</module>
    <module>mqtt-bridge</module>
    <module>libs/world</module>
    <module>libs/history</module>
    <module>resolver</module>
    <module>streams-router</module>
    <module>tracker</module>
    <module>connectors</module>
    <module>field-edge</module>
    <module>console</module>
    <module>cli</module>
    <module>perf</module>
  </modules>

  <properties>
    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <project.build.outputTimestamp>2026-12-31T00:00:00Z</project.build.outputTimestamp>

    <!-- Kafka 4.3.0 to 4.4.0 can leave hanging transactions (KAFKA-20734); see TransactionMarkersIT. -->
    <kafka.version>4.2.2</kafka.version>
    <avro.version>1.12.2</avro.version>
    <hivemq-client.version>1.4.2</hivemq-client.version>
    <commonmark.version>0.33.0</commonmark.version>
    <fastexcel.version>0.20.2</fastexcel.version>
    <tika.version>4.2.0</tika.version>
    <jackson.version>2.23.1</jackson.version>
    <netty.version>4.2.22.Final</netty.version>
    <jetty.version>12.1.16</jetty.version>
    <jts.version>1.20.0</jts.version>
    <errorprone.version>2.54.0</errorprone.version>
    <nullaway.version>0.14.4</nullaway.version>
    <palantir.version>2.103.0</palantir.version>

    <skipTests>false</skipTests>
    <skipITs>false</skipITs>
    <class.archive.skip>${skipITs}</class.archive.skip>
    <!-- Only ./verify checks the format, because the first check of all files takes a minute. -->
    <spotless.check.skip>true</spotless.check.skip>
    <!-- The paths that Error Prone skips, as a regular expression. .ci/run also skips the unchanged files. -->
    <errorprone.excluded>.*/target/generated-.*/.*</errorprone.excluded>
    <!-- Jazzer instruments classes only while it fuzzes, because that would slow down the other tests in the JVM. -->
    <fuzzing>false</fuzzing>
    <!-- In the profile "long", JaCoCo sets this property to the option that loads its agent. -->
    <argLine/>
    <test.jvm.args>-Xmx2g</test.jvm.args>
    <test.timeout.seconds>600</test.timeout.seconds>
    <it.timeout.seconds>3600</it.timeout.seconds>
    <!-- "mvn verify" runs the unit tests without a JUnit tag, and the integration tests with the tag "core".
         These tests need only a JDK. -->
    <unit.tags/>
    <unit.excluded.tags>extended,slow</unit.excluded.tags>
    <it.tags>core</it.tags>
    <it.excluded.tags>chaos,docker,helm,perf,real-data,release,slow</it.excluded.tags>
    <!-- The number of test JVMs of a module that run at a time. Two modules are built at a time (.mvn/maven.config),
         because compiling and many integration tests leave a core idle. With more JVMs, tests miss their timeouts. -->
    <forkCount>2</forkCount>
    <!-- The Kafka broker does not start in a Turkish locale, where the upper case of "i" is not "I". -->
    <test.locale>-Duser.language=en -Duser.country=US</test.locale>
    <!-- Tests do not run long enough for the optimizing compiler, which would take half of their CPU time. -->
    <test.compiler.level>1</test.compiler.level>
    <!-- The first option keeps the usual size of the code cache, which the JVM cuts to a fifth at compiler level 1. The
         other two make System.gc() free all unreachable objects, so that tests can measure the heap. -->
    <test.jvm.tuning>-XX:ReservedCodeCacheSize=240m -XX:+UseSerialGC -XX:MarkSweepDeadRatio=0</test.jvm.tuning>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>io.netty</groupId>
        <artifactId>netty-bom</artifactId>
        <version>${netty.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <!-- Kafka and Avro need Jackson 2. Jackson 3 has other packages, and would be a second copy in the release. -->
        <groupId>com.fasterxml.jackson</groupId>
        <artifactId>jackson-bom</artifactId>
        <version>${jackson.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>org.eclipse.jetty</groupId>
        <artifactId>jetty-bom</artifactId>
        <version>${jetty.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>org.eclipse.jetty.ee10</groupId>
        <artifactId>jetty-ee10-bom</artifactId>
        <version>${jetty.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>org.bouncycastle</groupId>
        <artifactId>bc-jdk18on-bom</artifactId>
        <version>1.87</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>org.junit</groupId>
        <artifactId>junit-bom</artifactId>
        <version>6.1.3</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>org.testcontainers</groupId>
        <artifactId>testcontainers-bom</artifactId>
        <version>2.0.5</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>

      <!-- The modules of this project. -->
      <dependency><groupId>io.hereabouts</groupId><artifactId>hereabouts-model</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.hereabouts</groupId><artifactId>hereabouts-schemas</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.hereabouts</groupId><artifactId>hereabouts-runtime</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.hereabouts</groupId><artifactId>hereabouts-world</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.hereabouts</groupId><artifactId>hereabouts-table</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.hereabouts</groupId><artifactId>hereabouts-security</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.hereabouts</groupId><artifactId>hereabouts-cluster</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.hereabouts</groupId><artifactId>hereabouts-edge-api</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.hereabouts</groupId><artifactId>hereabouts-rules</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.hereabouts</groupId><artifactId>hereabouts-history</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.hereabouts</groupId><artifactId>hereabouts-resolver</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.hereabouts</groupId><artifactId>hereabouts-streams-router</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.hereabouts</groupId><artifactId>hereabouts-tracker</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.hereabouts</groupId><artifactId>hereabouts-mqtt-bridge</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.hereabouts</groupId><artifactId>hereabouts-connectors</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.hereabouts</groupId><artifactId>hereabouts-field-edge</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.hereabouts</groupId><artifactId>hereabouts-console</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.hereabouts</groupId><artifactId>hereabouts-cli</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.hereabouts</groupId><artifactId>hereabouts-perf</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.hereabouts</groupId><artifactId>hereabouts-testkit</artifactId><version>${project.version}</version></dependency>

      <!-- Kafka publishes no BOM, so the version of each artifact is set here. -->
      <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId><version>${kafka.version}</version></dependency>
      <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-streams</artifactId><version>${kafka.version}</version></dependency>
      <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-streams-test-utils</artifactId><version>${kafka.version}</version></dependency>
      <dependency>
        <groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId><version>${kafka.version}</version>
        <!-- Only Scala's compiler needs scala-reflect, for macros. No class of the broker refers to Jackson's CSV. -->
        <exclusions>
          <exclusion><groupId>org.scala-lang</groupId><artifactId>scala-reflect</artifactId></exclusion>
          <exclusion><groupId>com.fasterxml.jackson.dataformat</groupId><artifactId>jackson-dataformat-csv</artifactId></exclusion>
          <!-- Of Commons Validator, the broker uses only InetAddressValidator, which needs no other library. -->
          <exclusion><groupId>commons-beanutils</groupId><artifactId>*</artifactId></exclusion>
          <exclusion><groupId>commons-collections</groupId><artifactId>*</artifactId></exclusion>
          <exclusion><groupId>commons-digester</groupId><artifactId>*</artifactId></exclusion>
          <exclusion><groupId>commons-logging</groupId><artifactId>*</artifactId></exclusion>
        </exclusions>
      </dependency>
      <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-metadata</artifactId><version>${kafka.version}</version></dependency>
      <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-server</artifactId><version>${kafka.version}</version></dependency>
      <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-server-common</artifactId><version>${kafka.version}</version></dependency>
      <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-raft</artifactId><version>${kafka.version}</version></dependency>
      <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-test-common-runtime</artifactId><version>${kafka.version}</version></dependency>
      <dependency><groupId>at.yawk.lz4</groupId><artifactId>lz4-java</artifactId><version>1.17.1</version></dependency>
      <!-- Kafka Streams is compiled against this version, and refers to methods that RocksDB 11 has removed. -->
      <dependency><groupId>org.rocksdb</groupId><artifactId>rocksdbjni</artifactId><version>10.1.3</version></dependency>

      <dependency><groupId>org.apache.avro</groupId><artifactId>avro</artifactId><version>${avro.version}</version></dependency>

      <dependency><groupId>com.hivemq</groupId><artifactId>hivemq-mqtt-client</artifactId><version>${hivemq-client.version}</version></dependency>
      <dependency><groupId>org.eclipse.paho</groupId><artifactId>org.eclipse.paho.mqttv5.client</artifactId><version>1.2.5</version></dependency>

      <dependency><groupId>org.locationtech.jts</groupId><artifactId>jts-core</artifactId><version>${jts.version}</version></dependency>
      <dependency><groupId>org.locationtech.proj4j</groupId><artifactId>proj4j</artifactId><version>1.4.1</version></dependency>
      <dependency><groupId>net.sf.geographiclib</groupId><artifactId>GeographicLib-Java</artifactId><version>2.1</version></dependency>

      <dependency><groupId>org.postgresql</groupId><artifactId>postgresql</artifactId><version>42.7.15</version></dependency>
      <dependency><groupId>org.checkerframework</groupId><artifactId>checker-qual</artifactId><version>4.5.0</version></dependency>
      <dependency><groupId>org.xerial</groupId><artifactId>sqlite-jdbc</artifactId><version>3.55.0.0</version></dependency>
      <dependency><groupId>com.zaxxer</groupId><artifactId>HikariCP</artifactId><version>7.1.0</version></dependency>
      <dependency><groupId>org.flywaydb</groupId><artifactId>flyway-core</artifactId><version>13.15.0</version></dependency>
      <dependency><groupId>org.flywaydb</groupId><artifactId>flyway-database-postgresql</artifactId><version>13.15.0</version></dependency>

      <dependency><groupId>com.password4j</groupId><artifactId>password4j</artifactId><version>1.8.4</version></dependency>
      <dependency><groupId>com.nimbusds</groupId><artifactId>nimbus-jose-jwt</artifactId><version>10.11.1</version></dependency>

      <dependency><groupId>com.standardwebhooks</groupId><artifactId>standardwebhooks</artifactId><version>1.3.0</version></dependency>
      <dependency><groupId>com.samskivert</groupId><artifactId>jmustache</artifactId><version>1.17</version></dependency>
      <dependency><groupId>dev.failsafe</groupId><artifactId>failsafe</artifactId><version>3.3.2</version></dependency>

      <dependency>
        <groupId>io.javalin</groupId>
        <artifactId>javalin</artifactId>
        <version>7.3.0</version>
        <!-- The console uses no WebSockets. Without this library, Javalin is a plain servlet. -->
        <exclusions>
          <exclusion><groupId>org.eclipse.jetty.ee10.websocket</groupId><artifactId>*</artifactId></exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>org.webjars.npm</groupId>
        <artifactId>ol</artifactId>
        <version>10.7.0</version>
        <!-- The console serves OpenLayers as the bundle dist/ol.js, which needs no other npm package. -->
        <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
      </dependency>
      <dependency><groupId>org.webjars.npm</groupId><artifactId>uplot</artifactId><version>1.6.30</version></dependency>
      <dependency><groupId>org.commonmark</groupId><artifactId>commonmark</artifactId><version>${commonmark.version}</version></dependency>
      <dependency><groupId>org.commonmark</groupId><artifactId>commonmark-ext-gfm-tables</artifactId><version>${commonmark.version}</version></dependency>
      <dependency><groupId>org.commonmark</groupId><artifactId>commonmark-ext-heading-anchor</artifactId><version>${commonmark.version}</version></dependency>
      <dependency><groupId>io.github.sebasbaumh</groupId><artifactId>mapbox-vector-tile-java</artifactId><version>25.1.0</version></dependency>
      <dependency><groupId>com.github.ben-manes.caffeine</groupId><artifactId>caffeine</artifactId><version>3.3.1</version></dependency>
      <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId><version>4.7.7</version></dependency>
      <dependency><groupId>me.tongfei</groupId><artifactId>progressbar</artifactId><version>0.10.2</version></dependency>
      <dependency><groupId>org.apache.commons</groupId><artifactId>commons-csv</artifactId><version>1.14.1</version></dependency>
      <dependency><groupId>org.apache.commons</groupId><artifactId>commons-compress</artifactId><version>1.28.0</version></dependency>
      <dependency><groupId>org.dhatim</groupId><artifactId>fastexcel-reader</artifactId><version>${fastexcel.version}</version></dependency>
      <dependency><groupId>org.dhatim</groupId><artifactId>fastexcel</artifactId><version>${fastexcel.version}</version></dependency>
      <dependency>
        <groupId>org.apache.tika</groupId>
        <artifactId>tika-core</artifactId>
        <version>${tika.version}</version>
        <exclusions>
          <!-- Tika only detects encodings here, so it writes no Markdown. -->
          <exclusion><groupId>org.commonmark</groupId><artifactId>*</artifactId></exclusion>
        </exclusions>
      </dependency>
      <dependency><groupId>org.apache.tika</groupId><artifactId>tika-encoding-detector-mojibuster</artifactId><version>${tika.version}</version></dependency>
      <dependency><groupId>org.openstreetmap.pbf</groupId><artifactId>osmpbf</artifactId><version>1.6.1</version></dependency>
      <dependency><groupId>com.google.protobuf</groupId><artifactId>protobuf-java</artifactId><version>4.37.1</version></dependency>
      <dependency><groupId>org.mobilitydata</groupId><artifactId>gtfs-realtime-bindings</artifactId><version>0.0.8</version></dependency>
      <!-- Version 0.16.0 does not resolve, because its parts such as dev.cel:runtime are missing. -->
      <dependency><groupId>dev.cel</groupId><artifactId>cel</artifactId><version>0.15.0</version></dependency>
      <dependency><groupId>com.google.re2j</groupId><artifactId>re2j</artifactId><version>1.9</version></dependency>
      <dependency><groupId>io.smallrye.config</groupId><artifactId>smallrye-config</artifactId><version>4.3.1</version></dependency>
      <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-core</artifactId><version>1.18.1</version></dependency>
      <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-registry-prometheus</artifactId><version>1.18.1</version></dependency>
      <dependency><groupId>org.hdrhistogram</groupId><artifactId>HdrHistogram</artifactId><version>2.2.2</version></dependency>
      <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId><version>2.0.20</version></dependency>
      <dependency><groupId>org.slf4j</groupId><artifactId>jul-to-slf4j</artifactId><version>2.0.20</version></dependency>
      <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><version>1.6.10</version></dependency>
      <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-core</artifactId><version>1.6.10</version></dependency>
      <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId><version>1.0.1</version></dependency>
      <dependency><groupId>com.networknt</groupId><artifactId>json-schema-validator</artifactId><version>3.0.9</version></dependency>
      <dependency><groupId>org.apache.flink</groupId><artifactId>flink-sql-avro-confluent-registry</artifactId><version>2.3.0</version></dependency>

      <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><version>3.27.7</version></dependency>
      <dependency><groupId>com.code-intelligence</groupId><artifactId>jazzer-junit</artifactId><version>0.30.0</version></dependency>
      <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><version>4.4.1</version></dependency>
      <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit-junit6</artifactId><version>1.5.1</version></dependency>
      <dependency><groupId>org.apache.commons</groupId><artifactId>commons-math3</artifactId><version>3.6.1</version></dependency>
      <dependency><groupId>org.knowm.xchart</groupId><artifactId>xchart</artifactId><version>4.0.4</version></dependency>
      <dependency><groupId>de.erichseifert.vectorgraphics2d</groupId><artifactId>VectorGraphics2D</artifactId><version>0.13</version></dependency>

      <!-- The libraries above require different versions of these transitive dependencies, so one is chosen here. -->
      <dependency><groupId>org.jboss.logging</groupId><artifactId>jboss-logging</artifactId><version>3.6.3.Final</version></dependency>
      <dependency><groupId>com.google.guava</groupId><artifactId>guava</artifactId><version>33.8.0-jre</version></dependency>
      <dependency><groupId>com.google.errorprone</groupId><artifactId>error_prone_annotations</artifactId><version>2.54.0</version></dependency>
      <dependency><groupId>commons-io</groupId><artifactId>commons-io</artifactId><version>2.22.0</version></dependency>
      <dependency><groupId>org.apache.commons</groupId><artifactId>commons-lang3</artifactId><version>3.22.0</version></dependency>
      <dependency><groupId>commons-codec</groupId><artifactId>commons-codec</artifactId><version>1.23.0</version></dependency>
      <dependency><groupId>org.yaml</groupId><artifactId>snakeyaml</artifactId><version>2.7</version></dependency>
      <dependency><groupId>org.scala-lang</groupId><artifactId>scala-library</artifactId><version>2.13.18</version></dependency>
      <dependency><groupId>org.jetbrains</groupId><artifactId>annotations</artifactId><version>26.1.0</version></dependency>
      <dependency><groupId>org.reactivestreams</groupId><artifactId>reactive-streams</artifactId><version>1.0.4</version></dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.assertj</groupId>
      <artifactId>assertj-core</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <pluginManagement>
      <plugins>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-compiler-plugin</artifactId>
          <version>3.16.0</version>
          <configuration>
            <release>${maven.compiler.release}</release>
            <parameters>true</parameters>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-surefire-plugin</artifactId>
          <version>3.7.0</version>
          <configuration>
            <groups>${unit.tags}</groups>
            <excludedGroups>${unit.excluded.tags}</excludedGroups>
            <argLine>@{argLine} -XX:+ExitOnOutOfMemoryError ${test.locale} -XX:TieredStopAtLevel=${test.compiler.level} ${test.jvm.tuning} ${test.jvm.args}</argLine>
            <includes>
              <include>**/*Test.java</include>
            </includes>
            <systemPropertyVariables>
              <!-- Netty finds leaks without taking a stack trace at each use of a buffer. -->
              <io.netty.leakDetection.targetRecords>0</io.netty.leakDetection.targetRecords>
              <jazzer.hooks>${fuzzing}</jazzer.hooks>
              <!-- These hooks allocate at every step of a regular expression, which would exceed a target's limits. -->
              <jazzer.disabled_hooks>com.code_intelligence.jazzer.sanitizers.RegexRoadblocks</jazzer.disabled_hooks>
              <jazzer.instrument>io.hereabouts.**,org.locationtech.jts.**,dev.cel.parser.*,dev.cel.checker.ExprChecker,dev.cel.runtime.standard.*,com.google.re2j.Parser,io.netty.handler.codec.**</jazzer.instrument>
            </systemPropertyVariables>
            <trimStackTrace>false</trimStackTrace>
            <redirectTestOutputToFile>true</redirectTestOutputToFile>
            <enableOutErrElements>false</enableOutErrElements>
            <!-- The timeout ends a test JVM that hangs, which would otherwise block the build forever. -->
            <forkedProcessTimeoutInSeconds>${test.timeout.seconds}</forkedProcessTimeoutInSeconds>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-failsafe-plugin</artifactId>
          <version>3.7.0</version>
          <configuration>
            <argLine>@{argLine} -XX:+ExitOnOutOfMemoryError ${test.locale} -XX:TieredStopAtLevel=${test.compiler.level} ${test.jvm.tuning} ${test.jvm.args}</argLine>
            <includes>
              <include>**/*IT.java</include>
            </includes>
            <runOrder>alphabetical</runOrder>
            <groups>${it.tags}</groups>
            <excludedGroups>${it.excluded.tags}</excludedGroups>
            <systemPropertyVariables>
              <!-- Netty finds leaks without taking a stack trace at each use of a buffer. -->
              <io.netty.leakDetection.targetRecords>0</io.netty.leakDetection.targetRecords>
            </systemPropertyVariables>
            <trimStackTrace>false</trimStackTrace>
            <redirectTestOutputToFile>true</redirectTestOutputToFile>
            <enableOutErrElements>false</enableOutErrElements>
            <forkedProcessTimeoutInSeconds>${it.timeout.seconds}</forkedProcessTimeoutInSeconds>
          </configuration>
          <executions>
            <execution>
              <goals>
                <goal>integration-test</goal>
                <goal>verify</goal>
              </goals>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <groupId>org.codehaus.mojo</groupId>
          <artifactId>exec-maven-plugin</artifactId>
          <version>3.8.1</version>
        </plugin>
        <plugin>
          <groupId>org.apache.avro</groupId>
          <artifactId>avro-maven-plugin</artifactId>
          <version>${avro.version}</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-assembly-plugin</artifactId>
          <version>3.8.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-jar-plugin</artifactId>
          <version>3.5.1</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-resources-plugin</artifactId>
          <version>3.5.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-clean-plugin</artifactId>
          <version>3.5.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-install-plugin</artifactId>
          <version>3.2.0</version>
        </plugin>
      </plugins>
    </pluginManagement>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- The quick build leaves this module out, so that it does not need the test libraries. -->
      <id>system-tests</id>
      <activation>
        <property><name>!quick</name></property>
      </activation>
      <modules>
        <module>tests/system</module>
      </modules>
    </profile>
    <profile>
      <!-- Runs javac's lint and the enforcer, except with -Dquick. -->
      <id>checks</id>
      <activation>
        <property><name>!quick</name></property>
      </activation>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-compiler-plugin</artifactId>
            <configuration>
              <showWarnings>true</showWarnings>
              <compilerArgs>
                <arg>-Xlint:all,-processing,-serial,-options,-classfile</arg>
                <arg>-Werror</arg>
              </compilerArgs>
            </configuration>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-enforcer-plugin</artifactId>
            <version>3.8.0</version>
            <executions>
              <execution>
                <goals>
                  <goal>enforce</goal>
                </goals>
                <configuration>
                  <rules>
                    <requireMavenVersion><version>[3.10,)</version></requireMavenVersion>
                    <requireJavaVersion><version>[25,)</version></requireJavaVersion>
                    <dependencyConvergence/>
                    <requireUpperBoundDeps/>
                    <banDuplicatePomDependencyVersions/>
                  </rules>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- Runs Error Prone and NullAway. This takes minutes, so only .ci/run does it. -->
      <id>errorprone</id>
      <activation>
        <property><name>env.ERRORPRONE</name></property>
      </activation>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-compiler-plugin</artifactId>
            <configuration>
              <!-- The disabled checks object to habits of this project: private fixtures in JUnit's fields, named
                   templates, and returning List.of() early from a method whose callers only read the result. -->
              <compilerArgs combine.children="append">
                <arg>-XDcompilePolicy=simple</arg>
                <arg>--should-stop=ifError=FLOW</arg>
                <arg>-Xplugin:ErrorProne -XepDisableWarningsInGeneratedCode -XepExcludedPaths:${errorprone.excluded}
                  -Xep:ExposedPrivateType:OFF -Xep:InlineFormatString:OFF -Xep:MixedMutabilityReturnType:OFF
                  -Xep:MissingSummary:OFF -Xep:InvalidParam:OFF -Xep:NullAway:ERROR -XepOpt:NullAway:OnlyNullMarked=true
                  -XepOpt:NullAway:ExcludedFieldAnnotations=picocli.CommandLine.Spec,picocli.CommandLine.Mixin,picocli.CommandLine.ParentCommand</arg>
              </compilerArgs>
              <annotationProcessorPaths>
                <path>
                  <groupId>com.google.errorprone</groupId>
                  <artifactId>error_prone_core</artifactId>
                  <version>${errorprone.version}</version>
                </path>
                <path>
                  <groupId>com.uber.nullaway</groupId>
                  <artifactId>nullaway</artifactId>
                  <version>${nullaway.version}</version>
                </path>
              </annotationProcessorPaths>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- With -Dquick, Maven builds only the jars that ./hereabouts needs, without tests and static analysis. The
           output goes to target/quick. Otherwise a later normal build would consider the classes up to date, and skip
           their analysis. -->
      <id>quick</id>
      <activation>
        <property><name>quick</name></property>
      </activation>
      <build>
        <directory>${project.basedir}/target/quick</directory>
        <pluginManagement>
          <plugins>
            <plugin>
              <artifactId>maven-resources-plugin</artifactId>
              <executions>
                <execution><id>default-testResources</id><phase>none</phase></execution>
              </executions>
            </plugin>
            <plugin>
              <artifactId>maven-compiler-plugin</artifactId>
              <executions>
                <execution><id>default-testCompile</id><phase>none</phase></execution>
              </executions>
            </plugin>
            <plugin>
              <artifactId>maven-surefire-plugin</artifactId>
              <executions>
                <execution><id>default-test</id><phase>none</phase></execution>
              </executions>
            </plugin>
          </plugins>
        </pluginManagement>
      </build>
    </profile>
    <profile>
      <!-- ./verify uses this profile. It runs the tests of CI that "mvn verify" leaves out. The profiles below override
           this selection. -->
      <id>extended</id>
      <modules>
        <module>tests/javascript</module>
      </modules>
      <properties>
        <unit.tags>extended</unit.tags>
        <unit.excluded.tags/>
        <spotless.check.skip>false</spotless.check.skip>
        <it.tags>!core</it.tags>
      </properties>
      <build>
        <!-- A class can have tests in both tiers, whose reports must not overwrite each other. -->
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-surefire-plugin</artifactId>
            <configuration>
              <reportsDirectory>${project.build.directory}/extended-reports</reportsDirectory>
            </configuration>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-failsafe-plugin</artifactId>
            <configuration>
              <reportsDirectory>${project.build.directory}/extended-reports</reportsDirectory>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- ./verify full uses this profile, and sets full.tags to the tags of the part that it runs. -->
      <id>full</id>
      <properties>
        <unit.tags>slow</unit.tags>
        <it.tags>${full.tags}</it.tags>
        <it.excluded.tags>docker,helm</it.excluded.tags>
        <it.timeout.seconds>7200</it.timeout.seconds>
      </properties>
    </profile>
    <profile>
      <!-- Collects the licenses and notices of all dependencies in target/licenses. A module that ships its
           dependencies enables this by listing the two plugins below. -->
      <id>release</id>
      <build>
        <pluginManagement>
          <plugins>
            <plugin>
              <groupId>org.codehaus.mojo</groupId>
              <artifactId>license-maven-plugin</artifactId>
              <version>2.11.0</version>
              <executions>
                <execution>
                  <goals>
                    <goal>add-third-party</goal>
                  </goals>
                  <phase>prepare-package</phase>
                  <configuration>
                    <outputDirectory>${project.build.directory}/licenses</outputDirectory>
                    <force>true</force>
                    <includedScopes>compile,runtime</includedScopes>
                    <excludedGroups>io.hereabouts</excludedGroups>
                    <!-- Each entry is an SPDX identifier, followed by its spellings in the libraries' POMs. -->
                    <licenseMerges>
                      <licenseMerge>Apache-2.0 | Apache 2.0 | Apache 2.0 License | Apache Licence 2.0 | Apache License 2.0
                        | Apache License, Version 2.0 | The Apache License, Version 2.0
                        | The Apache Software License, Version 2.0 | The Apache Software License, version 2.0</licenseMerge>
                      <licenseMerge>BSD-2-Clause | BSD 2-Clause License | The BSD 2-Clause License</licenseMerge>
                      <licenseMerge>BSD-3-Clause | BSD 3-clause | The BSD License | The (New) BSD License | Go License | EDL 1.0
                        | Eclipse Distribution License - v 1.0</licenseMerge>
                      <licenseMerge>CC0-1.0 | Public Domain, per Creative Commons CC0</licenseMerge>
                      <licenseMerge>EPL-2.0 | EPL 2.0 | Eclipse Public License - v 2.0 | Eclipse Public License, Version 2.0</licenseMerge>
                      <licenseMerge>GPL-2.0-only | GNU General Public License, version 2</licenseMerge>
                      <licenseMerge>GPL-2.0-only WITH Classpath-exception-2.0 | GPL2 w/ CPE</licenseMerge>
                      <licenseMerge>LGPL-3.0-only | GNU General Lesser Public License (LGPL) version 3.0</licenseMerge>
                      <licenseMerge>MIT | The MIT License | SPDX-License-Identifier: MIT | Bouncy Castle Licence</licenseMerge>
                    </licenseMerges>
                  </configuration>
                </execution>
              </executions>
            </plugin>
            <plugin>
              <groupId>org.apache.maven.plugins</groupId>
              <artifactId>maven-dependency-plugin</artifactId>
              <version>3.11.0</version>
              <executions>
                <execution>
                  <id>notices</id>
                  <goals>
                    <goal>unpack-dependencies</goal>
                  </goals>
                  <phase>prepare-package</phase>
                  <configuration>
                    <outputDirectory>${project.build.directory}/licenses/notices</outputDirectory>
                    <includeScope>runtime</includeScope>
                    <excludeGroupIds>io.hereabouts</excludeGroupIds>
                    <useSubDirectoryPerArtifact>true</useSubDirectoryPerArtifact>
                    <includes>**/*LICENSE*,**/*NOTICE*,**/COPYING*,**/license*.txt,**/about.html</includes>
                    <excludes>**/*.class</excludes>
                  </configuration>
                </execution>
                <execution>
                  <id>license-texts</id>
                  <goals>
                    <goal>unpack</goal>
                  </goals>
                  <phase>prepare-package</phase>
                  <configuration>
                    <!-- This jar contains the license texts of the SPDX License List. -->
                    <artifactItems>
                      <artifactItem>
                        <groupId>org.cyclonedx</groupId><artifactId>cyclonedx-core-java</artifactId><version>13.5.0</version>
                      </artifactItem>
                    </artifactItems>
                    <outputDirectory>${project.build.directory}</outputDirectory>
                    <overWriteReleases>true</overWriteReleases>
                    <includes>*/Apache-2.0.txt,*/BSD-2-Clause.txt,*/BSD-3-Clause.txt,*/CC0-1.0.txt,*/EPL-2.0.txt,*/GPL-2.0-only.txt,*/LGPL-2.1-only.txt,*/LGPL-3.0-only.txt,*/MIT.txt,*/MIT-0.txt</includes>
                  </configuration>
                </execution>
              </executions>
            </plugin>
          </plugins>
        </pluginManagement>
      </build>
    </profile>
    <profile>
      <!-- An integration test that is selected with -Dit.test runs even if its tag is normally excluded. -->
      <id>named-tests</id>
      <activation>
        <property><name>it.test</name></property>
      </activation>
      <properties>
        <it.tags/>
        <it.excluded.tags/>
        <!-- Archiving the classes takes longer than it saves in a few tests. -->
        <class.archive.skip>true</class.archive.skip>
      </properties>
    </profile>
    <profile>
      <!-- The same holds for a unit test that is selected with -Dtest. -->
      <id>named-unit-tests</id>
      <activation>
        <property><name>test</name></property>
      </activation>
      <properties>
        <unit.tags/>
        <unit.excluded.tags/>
      </properties>
    </profile>
    <profile>
      <!-- With JAZZER_FUZZ=1, the fuzz target that -Dtest names searches for new inputs; see tests/running.md. -->
      <id>fuzz</id>
      <activation>
        <property>
          <name>env.JAZZER_FUZZ</name>
        </property>
      </activation>
      <properties>
        <fuzzing>true</fuzzing>
        <!-- Jazzer applies @Timeout to each input. JUnit would apply it to the whole run. -->
        <test.jvm.args>-Xmx2g -Djunit.jupiter.execution.timeout.mode=disabled</test.jvm.args>
        <test.compiler.level>4</test.compiler.level>
        <test.timeout.seconds>1800</test.timeout.seconds>
      </properties>
    </profile>
    <profile>
      <!-- Runs the tests with much larger workloads, for example with hundreds of killed processes instead of ten, and
           measures their coverage. This takes several hours. -->
      <id>long</id>
      <properties>
        <unit.tags/>
        <unit.excluded.tags/>
        <it.tags/>
        <it.excluded.tags>docker,helm,release</it.excluded.tags>
        <test.jvm.tuning>-XX:MarkSweepDeadRatio=0</test.jvm.tuning>
        <test.jvm.args>-Xmx2g -Dhereabouts.router.kills=200 -Dhereabouts.resolver.kills=200
          -Dhereabouts.resolver.descriptors=10000 -Dhereabouts.schemas.fuzz=1000000
          -Dhereabouts.failover.long=true -Dhereabouts.expansion.partitions=3,12,64
          -Dhereabouts.austin.positions=50000 -Dhereabouts.edge.kills=10
          -Dhereabouts.retained.rounds=420 -Dhereabouts.world.swaps=100
          -Dhereabouts.chaos.rate=300 -Dhereabouts.chaos.devices=5000 -Dhereabouts.chaos.moves=1000
          -Dhereabouts.chaos.broker-minutes=3 -Dhereabouts.webhook.outage-seconds=300
          -Dhereabouts.history.outage-seconds=300 -Dhereabouts.agreement.seeds=100 -Dhereabouts.requests.seeds=300
          -Dhereabouts.retained.seeds=400 -Dhereabouts.resolver.seeds=400 -Dhereabouts.sessions.seeds=12
          -Dhereabouts.up.kills=50 -Dhereabouts.up.busy-threads=4 -Dhereabouts.power.cuts=50</test.jvm.args>
        <test.timeout.seconds>7200</test.timeout.seconds>
        <it.timeout.seconds>43200</it.timeout.seconds>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.jacoco</groupId>
            <artifactId>jacoco-maven-plugin</artifactId>
            <version>0.8.16</version>
            <executions>
              <execution>
                <goals>
                  <goal>prepare-agent</goal>
                </goals>
              </execution>
              <execution>
                <id>report</id>
                <phase>verify</phase>
                <goals>
                  <goal>report</goal>
                </goals>
              </execution>
            </executions>
            <configuration>
              <includes>
                <include>io/hereabouts/**</include>
              </includes>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- Checks the source format, but only on JDK 25, because a release of the formatter supports only a limited
           range of JDKs. -->
      <id>format</id>
      <activation>
        <jdk>[25,26)</jdk>
        <property><name>!quick</name></property>
      </activation>
      <build>
        <plugins>
          <plugin>
            <groupId>com.diffplug.spotless</groupId>
            <artifactId>spotless-maven-plugin</artifactId>
            <version>3.12.0</version>
            <configuration>
              <java>
                <includes>
                  <include>src/main/java/**/*.java</include>
                  <include>src/test/java/**/*.java</include>
                </includes>
                <palantirJavaFormat>
                  <version>${palantir.version}</version>
                </palantirJavaFormat>
              </java>
            </configuration>
            <executions>
              <execution>
                <goals>
                  <goal>check</goal>
                </goals>
                <phase>process-sources</phase>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
