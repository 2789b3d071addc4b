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
  <artifactId>hereabouts-javascript-tests</artifactId>
  <packaging>pom</packaging>
  <name>Hereabouts: javascript-tests</name>
  <description>Runs "npm test" in the directory console</description>

  <properties>
    <javascript.skip>${skipTests}</javascript.skip>
    <javascript.ignored.exit.code>0</javascript.ignored.exit.code>
  </properties>

  <build>
    <plugins>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <configuration>
          <skip>${javascript.skip}</skip>
          <executable>npm</executable>
          <workingDirectory>${project.basedir}/../../console</workingDirectory>
        </configuration>
        <executions>
          <execution>
            <!-- This command follows the lock file as "npm ci" does, but keeps packages that are up to date. -->
            <id>npm-install</id>
            <phase>test</phase>
            <goals>
              <goal>exec</goal>
            </goals>
            <configuration>
              <commandlineArgs>install --no-save --ignore-scripts --no-audit --no-fund</commandlineArgs>
            </configuration>
          </execution>
          <execution>
            <id>npm-test</id>
            <phase>test</phase>
            <goals>
              <goal>exec</goal>
            </goals>
            <configuration>
              <commandlineArgs>test</commandlineArgs>
              <successCodes>
                <successCode>0</successCode>
                <successCode>${javascript.ignored.exit.code}</successCode>
              </successCodes>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- Continues after a failed test, as Surefire does. ./verify then finds the failure in the XML report. -->
      <id>ignore-javascript-failures</id>
      <activation>
        <property><name>maven.test.failure.ignore</name><value>true</value></property>
      </activation>
      <properties>
        <javascript.ignored.exit.code>1</javascript.ignored.exit.code>
      </properties>
    </profile>
    <profile>
      <!-- With -Dtest, only the named Java tests run. -->
      <id>skip-javascript</id>
      <activation>
        <property><name>test</name></property>
      </activation>
      <properties>
        <javascript.skip>true</javascript.skip>
      </properties>
    </profile>
  </profiles>
</project>
