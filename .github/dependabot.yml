# Weekly pull requests for new versions; see "Dependencies" in deploy/releasing.md.
version: 2
updates:
  - package-ecosystem: maven
    directory: /
    schedule:
      interval: weekly
    groups:
      patches:
        update-types: [patch]
    ignore:
      # These versions can leave hanging transactions (KAFKA-20734). TransactionMarkersIT tests any later version.
      - dependency-name: "org.apache.kafka:*"
        versions: ["[4.3.0,4.4.0]"]
      # These libraries must have the versions for which Kafka was compiled.
      - dependency-name: org.rocksdb:rocksdbjni
      - dependency-name: org.scala-lang:scala-library

  - package-ecosystem: github-actions
    directories: [/, /.github/actions/*]
    schedule:
      interval: weekly

  - package-ecosystem: docker-compose
    directory: /
    schedule:
      interval: weekly
    ignore:
      # These are the versions that Maven ignores above.
      - dependency-name: apache/kafka
        versions: [">= 4.3.0, <= 4.4.0"]

  - package-ecosystem: helm
    directory: /deploy/helm/hereabouts
    schedule:
      interval: weekly

  - package-ecosystem: docker
    directory: /deploy/docker
    schedule:
      interval: weekly
    ignore:
      # A new major version of PostgreSQL cannot open an existing volume.
      - dependency-name: postgres
        update-types: ["version-update:semver-major"]
      # The images use a Java with long-term support, on which the tests run.
      - dependency-name: eclipse-temurin
        update-types: ["version-update:semver-major"]

  - package-ecosystem: npm
    directory: /tests/system/src/test/clients
    schedule:
      interval: weekly

  - package-ecosystem: npm
    directory: /console
    schedule:
      interval: weekly
    groups:
      tools:
        update-types: [minor, patch]
    ignore:
      # These packages supply only types, and must have the versions of the WebJars in pom.xml.
      - dependency-name: ol
      - dependency-name: uplot
      # openapi-typescript needs TypeScript 5.
      - dependency-name: typescript
        update-types: ["version-update:semver-major"]
