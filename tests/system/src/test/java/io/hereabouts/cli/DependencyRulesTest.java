package io.hereabouts.cli;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackages;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.importer.ImportOption.DoNotIncludeTests;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;

/** Enforces which modules and packages may depend on which. ARCHITECTURE.md has the diagram. */
@AnalyzeClasses(packages = "io.hereabouts", importOptions = DoNotIncludeTests.class)
class DependencyRulesTest {

    private static final String[] FEATURES = {
        "io.hereabouts.resolver..",
        "io.hereabouts.router..",
        "io.hereabouts.tracker..",
        "io.hereabouts.bridge..",
        "io.hereabouts.connectors..",
        "io.hereabouts.field..",
        "io.hereabouts.console.."
    };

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

    @ArchTest
    static final ArchRule schemasAndRuntimeSeeNoFeature = noClasses()
            .that()
            .resideInAnyPackage("io.hereabouts.schemas..", "io.hereabouts.runtime..", "io.hereabouts.world..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage(FEATURES);

    @ArchTest
    static final ArchRule overlaySeesTheModelOnly = noClasses()
            .that()
            .resideInAPackage("io.hereabouts.field.overlay..")
            .should()
            .dependOnClassesThat(resideInAPackage("io.hereabouts..")
                    .and(resideOutsideOfPackages("io.hereabouts.field.overlay..", "io.hereabouts.model..")));

    @ArchTest
    static final ArchRule fieldEdgeHasNoKafkaClient = noClasses()
            .that()
            .resideInAPackage("io.hereabouts.field..")
            .should()
            .dependOnClassesThat()
            .haveNameMatching(".*\\.(KafkaProducer|KafkaConsumer|Admin|TopicReader|EdgeProducer)");

    @ArchTest
    static final ArchRule featuresDoNotSeeEachOther = slices().matching(
                    "io.hereabouts.(resolver|router|bridge|connectors|tracker)..")
            .should()
            .notDependOnEachOther();

    @ArchTest
    static final ArchRule featuresDoNotSeeWhoWiresThem = noClasses()
            .that()
            .resideInAnyPackage(FEATURES)
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("io.hereabouts.cli..", "io.hereabouts.perf..", "io.hereabouts.testkit..");

    @ArchTest
    static final ArchRule onlyTheBridgeSeesTheBroker = noClasses()
            .that()
            .resideOutsideOfPackage("io.hereabouts.bridge..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("com.hivemq.extension..", "com.hivemq.embedded..", "com.hivemq.configuration..");

    @ArchTest
    static final ArchRule onlyOnePackageSeesTheInternalsOfTheBroker = noClasses()
            .that()
            .resideOutsideOfPackage("io.hereabouts.bridge.hivemq")
            .should()
            .dependOnClassesThat(resideInAPackage("com.hivemq..")
                    .and(resideOutsideOfPackages(
                            "com.hivemq.extension.sdk..", "com.hivemq.embedded", "com.hivemq.client..")));

    @ArchTest
    static final ArchRule onlyTheConsoleSeesItsServer = noClasses()
            .that()
            .resideOutsideOfPackage("io.hereabouts.console..")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("io.javalin..");

    @ArchTest
    static final ArchRule onlyTheHttpServersSeeJetty = noClasses()
            .that()
            .resideOutsideOfPackages("io.hereabouts.console..", "io.hereabouts.runtime..")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("org.eclipse.jetty..");

    @ArchTest
    static final ArchRule packagesHaveNoCycles =
            slices().matching("io.hereabouts.(**)").should().beFreeOfCycles();

    /**
     * Besides the PostGIS world model, {@code perf} may use JDBC to measure against its own SQL, and {@code testkit} to
     * set up databases.
     */
    @ArchTest
    static final ArchRule onlyPostgisWorldAndItsHarnessSeeJdbc = noClasses()
            .that()
            .resideOutsideOfPackages(
                    "io.hereabouts.world.postgis..", "io.hereabouts.perf..", "io.hereabouts.testkit.postgis..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("java.sql..", "javax.sql..", "org.postgresql..", "com.zaxxer..", "org.flywaydb..");
}
