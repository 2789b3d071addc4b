<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.hereabouts</groupId>
    <artifactId>hereabouts-parent</artifactId>
    <version>4.0.0-SNAPSHOT</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>hereabouts-system-tests</artifactId>
  <name>Hereabouts: system-tests</name>
  <description>End-to-end tests of the whole system</description>

  <properties>
    <!-- This module is built last, and its tests often wait, so it needs several forks to keep two cores busy. -->
    <it.forks>4</it.forks>
  </properties>

  <dependencies>
    <!-- JaCoCo's aggregate report covers only the modules that are named here in compile scope. -->
    <dependency><groupId>io.hereabouts</groupId><artifactId>hereabouts-cli</artifactId></dependency>
    <dependency><groupId>io.hereabouts</groupId><artifactId>hereabouts-testkit</artifactId></dependency>
    <dependency><groupId>io.hereabouts</groupId><artifactId>hereabouts-console</artifactId></dependency>
    <dependency><groupId>io.hereabouts</groupId><artifactId>hereabouts-field-edge</artifactId></dependency>
    <dependency><groupId>io.hereabouts</groupId><artifactId>hereabouts-connectors</artifactId></dependency>
    <dependency><groupId>io.hereabouts</groupId><artifactId>hereabouts-streams-router</artifactId></dependency>
    <dependency><groupId>io.hereabouts</groupId><artifactId>hereabouts-tracker</artifactId></dependency>
    <dependency><groupId>io.hereabouts</groupId><artifactId>hereabouts-resolver</artifactId></dependency>
    <dependency><groupId>io.hereabouts</groupId><artifactId>hereabouts-mqtt-bridge</artifactId></dependency>
    <dependency><groupId>io.hereabouts</groupId><artifactId>hereabouts-runtime</artifactId></dependency>
    <dependency><groupId>io.hereabouts</groupId><artifactId>hereabouts-world</artifactId></dependency>
    <dependency><groupId>io.hereabouts</groupId><artifactId>hereabouts-edge-api</artifactId></dependency>
    <dependency><groupId>io.hereabouts</groupId><artifactId>hereabouts-rules</artifactId></dependency>
    <dependency><groupId>io.hereabouts</groupId><artifactId>hereabouts-history</artifactId></dependency>
    <dependency><groupId>io.hereabouts</groupId><artifactId>hereabouts-schemas</artifactId></dependency>
    <dependency><groupId>io.hereabouts</groupId><artifactId>hereabouts-model</artifactId></dependency>

    <dependency>
      <groupId>com.networknt</groupId>
      <artifactId>json-schema-validator</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.seleniumhq.selenium</groupId>
      <artifactId>selenium-chrome-driver</artifactId>
      <version>4.53.0</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.awaitility</groupId>
      <artifactId>awaitility</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka-test-common-runtime</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <!-- UpgradeIT uses the Avro compiler to generate the record classes of another release. -->
      <groupId>org.apache.avro</groupId>
      <artifactId>avro-compiler</artifactId>
      <version>${avro.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.eclipse.paho</groupId>
      <artifactId>org.eclipse.paho.mqttv5.client</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.testcontainers</groupId>
      <artifactId>testcontainers-postgresql</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.testcontainers</groupId>
      <artifactId>testcontainers-kafka</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-resources-plugin</artifactId>
        <executions>
          <execution>
            <id>clients</id>
            <phase>pre-integration-test</phase>
            <goals>
              <goal>copy-resources</goal>
            </goals>
            <configuration>
              <skip>${skipITs}</skip>
              <outputDirectory>${project.build.directory}/clients</outputDirectory>
              <resources>
                <resource>
                  <directory>src/test/clients</directory>
                </resource>
              </resources>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <executions>
          <execution>
            <!-- Installs MQTT.js, which the end-to-end tests use as a client. -->
            <id>mqtt-js</id>
            <phase>pre-integration-test</phase>
            <goals>
              <goal>exec</goal>
            </goals>
            <configuration>
              <skip>${skipITs}</skip>
              <executable>npm</executable>
              <workingDirectory>${project.build.directory}/clients</workingDirectory>
              <arguments>
                <argument>ci</argument>
                <argument>--no-audit</argument>
                <argument>--no-fund</argument>
                <argument>--silent</argument>
              </arguments>
            </configuration>
          </execution>
          <execution>
            <!-- Copies the jars of Kafka 3.9 to target/kafka-3, for RestrictedKafkaIT. -->
            <id>kafka-3</id>
            <phase>pre-integration-test</phase>
            <goals>
              <goal>exec</goal>
            </goals>
            <configuration>
              <skip>${skipITs}</skip>
              <executable>${maven.home}/bin/mvn</executable>
              <arguments>
                <argument>--batch-mode</argument>
                <argument>--quiet</argument>
                <argument>--file=src/test/kafka-3/pom.xml</argument>
                <argument>-Dmaven.repo.local=${settings.localRepository}</argument>
                <argument>-DoutputDirectory=${project.build.directory}/kafka-3</argument>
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

  <profiles>
    <profile>
      <!-- Writes the coverage of all modules by all tests to target/site/jacoco-aggregate. -->
      <id>full</id>
      <properties>
        <!-- The tagged tests need more CPU time, and wait less. -->
        <it.forks>3</it.forks>
      </properties>
      <dependencies>
        <dependency>
          <!-- This module waits for perf, whose chaos tests and benchmarks need the machine to themselves. -->
          <groupId>io.hereabouts</groupId>
          <artifactId>hereabouts-perf</artifactId>
          <scope>test</scope>
        </dependency>
      </dependencies>
      <build>
        <plugins>
          <plugin>
            <groupId>org.jacoco</groupId>
            <artifactId>jacoco-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>aggregate</id>
                <phase>verify</phase>
                <goals>
                  <goal>report-aggregate</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- Tells ReleaseIT which archive the module cli has built. -->
      <id>release</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-failsafe-plugin</artifactId>
            <configuration>
              <systemPropertyVariables>
                <hereabouts.release>${project.version}</hereabouts.release>
              </systemPropertyVariables>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- The tests of this profile run long enough to benefit from the optimizing compiler. Without it, an edge inside
           a test's JVM would be slower than a deployed edge. -->
      <id>long</id>
      <properties>
        <test.compiler.level>4</test.compiler.level>
        <it.forks>3</it.forks>
      </properties>
      <dependencies>
        <dependency>
          <!-- As in the profile "full", this module waits for perf. -->
          <groupId>io.hereabouts</groupId>
          <artifactId>hereabouts-perf</artifactId>
          <scope>test</scope>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
