<assembly xmlns="http://maven.apache.org/ASSEMBLY/2.2.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
          xsi:schemaLocation="http://maven.apache.org/ASSEMBLY/2.2.0 https://maven.apache.org/xsd/assembly-2.2.0.xsd">
  <id>extension</id>
  <formats>
    <format>zip</format>
  </formats>
  <baseDirectory>hereabouts</baseDirectory>
  <files>
    <file>
      <source>${project.build.directory}/extension/hereabouts.jar</source>
    </file>
    <file>
      <source>${project.build.directory}/${project.build.finalName}-agent.jar</source>
      <!-- HiveMQ would take a jar beside the first for a part of the extension -->
      <outputDirectory>agent</outputDirectory>
      <destName>storage-layout.jar</destName>
    </file>
    <file>
      <source>src/main/extension/hivemq-extension.xml</source>
      <filtered>true</filtered>
    </file>
    <file>
      <source>src/main/extension/conf/hereabouts.properties</source>
      <outputDirectory>conf</outputDirectory>
    </file>
    <file>
      <source>${maven.multiModuleProjectDirectory}/LICENSE</source>
    </file>
  </files>
  <fileSets>
    <fileSet>
      <!-- with -Prelease -->
      <directory>${project.build.directory}/licenses</directory>
      <outputDirectory>licenses</outputDirectory>
    </fileSet>
  </fileSets>
</assembly>
