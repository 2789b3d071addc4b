package io.hereabouts.perf;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaCall.Predicates.target;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackages;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.simpleName;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.core.domain.properties.HasOwner.Predicates.With.owner;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ImportOption.DoNotIncludeTests;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import io.hereabouts.schemas.json.JsonMappers;

/**
 * Enforces which modules and packages may depend on which. ARCHITECTURE.md has the diagram. The test is in this module,
 * because no other module has the classes of all modules on its class path.
 */
@AnalyzeClasses(packages = "io.hereabouts", importOptions = DoNotIncludeTests.class)
class DependencyRulesTest {

    private static final String PROCESSES = "io.hereabouts.(bridge|router|resolver|tracker|console|field|connectors)..";

    @ArchTest
    static final ArchRule noProcessImportsAnotherExceptThatTheFieldEdgeExtendsTheEdge = slices().matching(PROCESSES)
            .should()
            .notDependOnEachOther()
            .ignoreDependency(resideInAPackage("io.hereabouts.field.."), resideInAPackage("io.hereabouts.bridge.."));

    @ArchTest
    static final ArchRule layersImportOnlyDownward = layeredArchitecture()
            .consideringOnlyDependenciesInLayers()
            .ensureAllClassesAreContainedInArchitecture()
            .layer("perf")
            .definedBy("io.hereabouts.perf..")
            .layer("testkit")
            .definedBy("io.hereabouts.testkit..")
            .layer("cli")
            .definedBy("io.hereabouts.cli..")
            .layer("processes")
            .definedBy(PROCESSES)
            .layer("libraries")
            .definedBy("io.hereabouts.(model|schemas|runtime|cluster|table|world|security|edgeapi|rules|history)..")
            .whereLayer("perf")
            .mayNotBeAccessedByAnyLayer()
            .whereLayer("testkit")
            .mayOnlyBeAccessedByLayers("perf")
            .whereLayer("cli")
            .mayOnlyBeAccessedByLayers("perf")
            .whereLayer("processes")
            .mayOnlyBeAccessedByLayers("cli", "perf");

    @ArchTest
    static final ArchRule packagesHaveNoCycles =
            slices().matching("io.hereabouts.(**)").should().beFreeOfCycles();

    /** A name in a stack trace, a document or an IDE's search must lead to one class. */
    @ArchTest
    static void shouldGiveEachTopLevelClassASimpleNameOfItsOwn(JavaClasses classes) {
        assertThat(classes.stream()
                        .filter(JavaClass::isTopLevelClass)
                        .filter(each -> !each.getPackageName().equals("io.hereabouts.schemas.avro"))
                        .map(JavaClass::getSimpleName)
                        .filter(name -> !name.equals("package-info")))
                .doesNotHaveDuplicates();
    }

    @ArchTest
    static final ArchRule modelSeesTheJdkAndGeometryOnly = classes()
            .that()
            .resideInAPackage("io.hereabouts.model..")
            .should()
            .onlyDependOnClassesThat()
            .resideInAnyPackage(
                    "io.hereabouts.model..",
                    "java..",
                    "org.locationtech.jts..",
                    "net.sf.geographiclib..",
                    "org.jspecify..");

    /** The mappers are shared, so a change of their configuration would affect all modules. */
    @ArchTest
    static final ArchRule onlyJsonMappersCreatesOrConfiguresAMapperForJson = noClasses()
            .that()
            .doNotBelongToAnyOf(JsonMappers.class)
            .and()
            .resideOutsideOfPackage("io.hereabouts.testkit..")
            .should()
            .callCodeUnitWhere(target(owner(nameMatching(".*\\.(ObjectMapper|JsonMapper|JsonFactory)")))
                    .and(target(nameMatching("<init>|builder|enable|disable|configure|register.*|set.*"))));

    /** Any release of Kafka may change these packages. */
    @ArchTest
    static final ArchRule nobodySeesTheInternalsOfKafkaStreams =
            noClasses().should().dependOnClassesThat().resideInAPackage("org.apache.kafka.streams..internals..");

    @ArchTest
    static final ArchRule overlayIsIndependentOfKafkaAndMqtt = noClasses()
            .that()
            .resideInAPackage("io.hereabouts.field.overlay..")
            .should()
            .dependOnClassesThat(resideInAPackage("io.hereabouts..")
                    .and(resideOutsideOfPackages(
                            "io.hereabouts.field.overlay..", "io.hereabouts.model..", "io.hereabouts.runtime.ops"))
                    // The overlay's port has the same protection against floods as the MQTT ports.
                    .and(DescribedPredicate.not(JavaClass.Predicates.simpleName("SocketLimit"))));

    @ArchTest
    static final ArchRule fieldEdgeHasNoKafkaClient = noClasses()
            .that()
            .resideInAPackage("io.hereabouts.field..")
            .should()
            .dependOnClassesThat()
            .haveNameMatching(".*\\.(KafkaProducer|KafkaConsumer|Admin|TopicReader|EdgeProducer)");

    @ArchTest
    static final ArchRule onlyTheListenerOfTheEdgeSeesNetty = noClasses()
            .that()
            .resideInAPackage("io.hereabouts.bridge..")
            .and()
            .resideOutsideOfPackage("io.hereabouts.bridge.listener")
            .should()
            // The settings use Netty's table of OpenSSL's names, before a listener exists.
            .dependOnClassesThat(resideInAPackage("io.netty..").and(not(simpleName("CipherSuiteConverter"))));

    @ArchTest
    static final ArchRule theEdgeUsesNoReflection = noClasses()
            .that()
            .resideInAPackage("io.hereabouts.bridge..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("java.lang.reflect", "java.lang.invoke");

    @ArchTest
    static final ArchRule onlyTheHttpServersAndWebhooksSeeJettyAndJavalin = noClasses()
            .that()
            .resideOutsideOfPackages(
                    "io.hereabouts.console..",
                    "io.hereabouts.runtime.http",
                    "io.hereabouts.runtime.ops",
                    "io.hereabouts.tracker.webhook")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("org.eclipse.jetty..", "io.javalin..");

    /**
     * Besides the PostGIS world model and the history, {@code perf} may use JDBC to measure against its own SQL, and
     * {@code testkit} to set up databases. {@code PointTable} uses SQLite as a temporary map.
     */
    @ArchTest
    static final ArchRule onlyPostgisWorldAndHistorySeeJdbc = noClasses()
            .that()
            .resideOutsideOfPackages(
                    "io.hereabouts.world.postgis..",
                    "io.hereabouts.history",
                    "io.hereabouts.perf..",
                    "io.hereabouts.testkit.postgis..")
            .and()
            .haveNameNotMatching("io\\.hereabouts\\.cluster\\.publish\\.PointTable(\\$.*)?")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("java.sql..", "javax.sql..", "org.postgresql..", "com.zaxxer..", "org.flywaydb..");
}
