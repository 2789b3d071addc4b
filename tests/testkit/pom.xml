<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.hereabouts</groupId>
    <artifactId>hereabouts-parent</artifactId>
    <version>5.0.0-SNAPSHOT</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>hereabouts-testkit</artifactId>
  <name>Hereabouts: testkit</name>
  <description>Seeded city, oracle, delivery guarantees, process harness, MQTT test clients</description>

  <dependencies>
    <dependency>
      <groupId>io.hereabouts</groupId>
      <artifactId>hereabouts-model</artifactId>
    </dependency>
    <dependency>
      <groupId>org.locationtech.jts</groupId>
      <artifactId>jts-core</artifactId>
    </dependency>
    <dependency>
      <groupId>net.sf.geographiclib</groupId>
      <artifactId>GeographicLib-Java</artifactId>
    </dependency>
    <!-- A module whose tests use MqttTestClient must declare this dependency itself. -->
    <dependency>
      <groupId>com.hivemq</groupId>
      <artifactId>hivemq-mqtt-client</artifactId>
      <optional>true</optional>
    </dependency>
    <!-- A module whose tests use Tokens must have this dependency itself. -->
    <dependency>
      <groupId>com.nimbusds</groupId>
      <artifactId>nimbus-jose-jwt</artifactId>
      <optional>true</optional>
    </dependency>
    <!-- A module whose tests start Kafka must declare these Kafka dependencies itself. -->
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka-test-common-runtime</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka_2.13</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka-server-common</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka-metadata</artifactId>
      <optional>true</optional>
    </dependency>
    <!-- A module whose tests use TestPostgis must declare Testcontainers and the driver itself. -->
    <dependency>
      <groupId>org.testcontainers</groupId>
      <artifactId>testcontainers-postgresql</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>org.postgresql</groupId>
      <artifactId>postgresql</artifactId>
      <scope>runtime</scope>
      <optional>true</optional>
    </dependency>
    <!-- SharedStack is an extension of JUnit, and PublishedData skips tests. -->
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter-api</artifactId>
      <optional>true</optional>
    </dependency>
    <!-- A module whose tests use TestStack must have these two dependencies itself. -->
    <dependency>
      <groupId>org.awaitility</groupId>
      <artifactId>awaitility</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>io.micrometer</groupId>
      <artifactId>micrometer-core</artifactId>
      <optional>true</optional>
    </dependency>
    <!-- A module that uses AsyncApi declares this library too. -->
    <dependency>
      <groupId>com.networknt</groupId>
      <artifactId>json-schema-validator</artifactId>
      <optional>true</optional>
    </dependency>
    <!-- The shared Kafka broker (see the profile shared-services) logs through Logback. -->
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <profiles>
    <profile>
      <id>extended</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>exec-maven-plugin</artifactId>
            <executions>
              <execution>
                <!-- Copies the jars of the newest Kafka to target/kafka-4, for the shared broker and UpgradeIT. -->
                <id>kafka-4</id>
                <phase>package</phase>
                <goals>
                  <goal>exec</goal>
                </goals>
                <configuration>
                  <skip>${skipITs}</skip>
                  <executable>${maven.home}/bin/mvn</executable>
                  <arguments>
                    <argument>--batch-mode</argument>
                    <argument>--quiet</argument>
                    <argument>--file=src/test/kafka-4/pom.xml</argument>
                    <argument>-Dmaven.repo.local=${settings.localRepository}</argument>
                    <argument>-DoutputDirectory=${project.build.directory}/kafka-4</argument>
                    <argument>-Dmdep.stripVersion</argument>
                    <argument>-Dmdep.prependGroupId</argument>
                    <argument>dependency:copy-dependencies</argument>
                  </arguments>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- Starts one Kafka broker and one PostGIS server, which the tests of all modules share until Maven exits.
           ./verify activates this profile by setting the property. -->
      <id>shared-services</id>
      <activation>
        <property><name>hereabouts.test.services</name></property>
      </activation>
      <build>
        <plugins>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>exec-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>shared-services</id>
                <phase>pre-integration-test</phase>
                <goals>
                  <goal>exec</goal>
                </goals>
                <configuration>
                  <skip>${skipITs}</skip>
                  <async>true</async>
                  <executable>${java.home}/bin/java</executable>
                  <classpathScope>test</classpathScope>
                  <!-- This JVM runs during the whole build, so it keeps the optimizing compiler. The newest Kafka
                       precedes the bundled one on its class path. -->
                  <commandlineArgs>-Xmx2g -XX:+ExitOnOutOfMemoryError ${test.jvm.tuning}
                    -Dorg.slf4j.simpleLogger.defaultLogLevel=warn
                    -classpath "${project.build.directory}/kafka-4/*${path.separator}%classpath"
                    io.hereabouts.testkit.services.SharedServices "${hereabouts.test.services}"</commandlineArgs>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
