package io.hereabouts.cli.doctor;

import io.hereabouts.cli.common.FailedException;
import io.hereabouts.cli.common.KafkaDiagnosis;
import io.hereabouts.cli.common.MqttOptions;
import io.hereabouts.cli.common.Plural;
import io.hereabouts.cli.edges.EdgeOptions;
import io.hereabouts.cli.edges.EdgesCommand;
import io.hereabouts.cli.launcher.ExistingTopics;
import io.hereabouts.cli.launcher.LatestEntity;
import io.hereabouts.cli.launcher.Wiring;
import io.hereabouts.cli.launcher.WorldIdentity;
import io.hereabouts.cluster.expansion.LeaseHolder;
import io.hereabouts.cluster.lease.EdgesLog;
import io.hereabouts.edgeapi.EdgeClient;
import io.hereabouts.edgeapi.EdgeSummary;
import io.hereabouts.edgeapi.Edges;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.runtime.kafka.Changelogs;
import io.hereabouts.runtime.kafka.Durability;
import io.hereabouts.runtime.kafka.KafkaDisks;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.mqtt.MqttFailures;
import io.hereabouts.runtime.ops.Causes;
import io.hereabouts.runtime.release.ReleasesLog;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.kafka.TopicCatalogue.TopicSpec;
import io.hereabouts.world.postgis.PostgisStatus;
import io.hereabouts.world.postgis.PostgisWorld;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.errors.AuthorizationException;
import org.locationtech.jts.geom.Coordinate;

/**
 * The checks of {@code doctor} for a system with Kafka, from the connection to Kafka to the round trip of a message. A
 * check is skipped if an earlier check that it depends on has failed. The checks publish a few test messages, but
 * change no setting, Kafka topic or entity, and leave no subscription. An instance is used once, by one thread.
 */
final class Doctor {

    private static final Duration ROUND_TRIP_TIMEOUT = Duration.ofSeconds(10);
    private static final int RIGHTS_TIMEOUT_MILLIS = 15_000;
    private static final String LOG_IN =
            "give -u and -P of a user who may subscribe and publish to hereabouts-doctor/#";

    private final MqttOptions mqtt;
    private final List<Check> checks = new ArrayList<>();

    /** For each check that has failed or was skipped, the name of the failed check that is the cause. */
    private final Map<String, String> failedBecauseOf = new HashMap<>();

    /** The check of the Kafka topics replaces this wiring by one with their partitions and retention. */
    private Wiring wiring;

    /** The Kafka topics of the current generation, once the check of the Kafka topics has read it. */
    private Optional<TopicCatalogue> routed = Optional.empty();

    private List<String> topicNames = List.of();
    private Optional<PhysicalEntity> entity = Optional.empty();
    private List<EdgeClient> leased = List.of();
    private Optional<ReleasesLog> releases = Optional.empty();

    Doctor(Wiring wiring, MqttOptions mqtt) {
        this.wiring = wiring;
        this.mqtt = mqtt;
    }

    List<Check> examine() throws InterruptedException {
        boolean kafka = check("kafka", this::kafka);
        check("topics", this::topics, "kafka");
        ServiceCheck.run(wiring.kafka(), routed.orElse(wiring.topics())).ifPresent(checks::add);
        if (check(ReleasesCheck.NAME, this::releases, "topics")) {
            SchemasCheck.run(releases.orElseThrow(), wiring.kafka(), wiring.topics())
                    .ifPresent(checks::add);
        }
        warn("durability", this::durability, "topics");
        if (kafka) {
            TransactionsCheck.run(wiring.kafka(), wiring.topics()).ifPresent(checks::add);
            checkDisks();
        }
        if (!failedBecauseOf.containsKey("topics")) {
            TruncationCheck.run(wiring.kafka(), wiring.topics()).ifPresent(checks::add);
            checkRights();
        }
        // An edge without heartbeats is only a warning, because the clients of other edges are not affected.
        warn("leases", this::leases, "topics");
        if (wiring.settings().world().kind() == StackSettings.Kind.POSTGIS) {
            check("postgis", this::postgis);
        } else if (kafka) {
            check("world", this::world, "topics");
        }
        check("edge", this::edge);
        checkSecurityFile();
        check("resolver", this::resolver, "kafka", "edge");
        boolean router = check("router", this::router, "resolver");
        boolean canTry = router && !failedBecauseOf.containsKey("postgis") && !failedBecauseOf.containsKey("world");
        if (canTry && entity.isEmpty()) {
            checks.add(Check.skipped("round trip", "the world is empty: see 'hereabouts world import --help'"));
        } else if (canTry && !entity.orElseThrow().hasGeometry()) {
            checks.add(Check.skipped("round trip", "found no entity with a geometry"));
        } else {
            check("round trip", this::roundTrip, "router", "postgis", "world");
        }
        if (!skip(TrackerCheck.NAME, "topics")) {
            checks.add(new TrackerCheck(wiring.kafka(), wiring.topics()).run());
        }
        if (!skip(HistoryCheck.NAME, "topics")) {
            checks.add(new HistoryCheck(wiring).run());
        }
        if (!skip(RulesCheck.NAME, "topics")) {
            checks.addAll(new RulesCheck(wiring).run());
        }
        RefusalsCheck.run(edges()).ifPresent(checks::add);
        checks.addAll(DevicesCheck.problems(edges()));
        DevicesCheck.run(edges()).ifPresent(checks::add);
        return checks;
    }

    /** Runs a check if all the checks that it needs have succeeded, and returns whether it has succeeded too. */
    private boolean check(String name, Check.Probe probe, String... needs) throws InterruptedException {
        if (skip(name, needs)) {
            return false;
        }
        Check check = Check.of(name, probe);
        checks.add(check);
        if (!check.isOk()) {
            failedBecauseOf.put(name, name);
        }
        return check.isOk();
    }

    private void warn(String name, Check.Probe probe, String needs) throws InterruptedException {
        if (!skip(name, needs)) {
            checks.add(Check.of(name, probe).atMostWarning());
        }
    }

    /** Records a check as skipped, and returns true, if one of the checks that it needs has failed or was skipped. */
    private boolean skip(String name, String... needs) {
        for (String needed : needs) {
            String failed = failedBecauseOf.get(needed);
            if (failed != null) {
                failedBecauseOf.put(name, failed);
                checks.add(Check.skipped(name, "the check '" + failed + "' has failed"));
                return true;
            }
        }
        return false;
    }

    private String kafka() throws FailedException {
        KafkaDiagnosis diagnosis = KafkaDiagnosis.of(wiring.kafka(), wiring.topics());
        if (!diagnosis.problems().isEmpty()) {
            throw new FailedException(String.join(". ", diagnosis.problems()));
        }
        return wiring.kafka().bootstrapServers() + " answers";
    }

    private String topics() throws Exception {
        wiring = wiring.with(ExistingTopics.read(wiring.kafka(), wiring.settings()));
        List<String> warnings = new ArrayList<>();
        try (TopicAdmin admin = new TopicAdmin(wiring.kafka(), wiring.topics(), warnings::add)) {
            routed = Optional.of(admin.currentCatalogue());
            List<TopicSpec> installed = admin.installed();
            topicNames = Stream.of(installed, routed.orElseThrow().changelogs())
                    .flatMap(List::stream)
                    .map(TopicSpec::name)
                    .distinct()
                    .toList();
            List<String> problems = new ArrayList<>(admin.check(installed));
            problems.addAll(Changelogs.unavailable(wiring.kafka(), routed.orElseThrow()));
            if (!problems.isEmpty()) {
                throw new FailedException(String.join("; ", problems));
            }
            return installed.size()
                    + (warnings.isEmpty()
                            ? " exist and are correct"
                            : " exist and endanger no data; 'hereabouts topics check' lists what differs");
        } catch (ExecutionException | TimeoutException e) {
            if (Causes.isCausedBy(e, AuthorizationException.class)) {
                throw new FailedException("not authorized to read the Kafka topics or their configuration; "
                        + KafkaDiagnosis.aclAdvice(wiring.topics()));
            }
            throw e;
        }
    }

    private String releases() {
        ReleasesLog log = wiring.releases().read();
        log.stamp().ifPresent(stamp -> stamp.requireFor("Kafka"));
        releases = Optional.of(log);
        return ReleasesCheck.describe(log, Instant.now());
    }

    private void checkRights() throws InterruptedException {
        Map<String, Object> settings = wiring.kafka().base("hereabouts-doctor");
        // Other checks report a broker that does not answer.
        settings.put(AdminClientConfig.DEFAULT_API_TIMEOUT_MS_CONFIG, RIGHTS_TIMEOUT_MILLIS);
        settings.put(AdminClientConfig.REQUEST_TIMEOUT_MS_CONFIG, RIGHTS_TIMEOUT_MILLIS);
        try (Admin admin = Admin.create(settings)) {
            AclsCheck.run(admin, routed.orElseThrow(), topicNames).ifPresent(checks::add);
            ExpansionCheck.run(admin, routed.orElseThrow()).ifPresent(checks::add);
        }
    }

    private void checkDisks() throws InterruptedException {
        try (KafkaDisks disks =
                KafkaDisks.watch(wiring.kafka(), "hereabouts-doctor-disks", wiring.topics(), line -> {})) {
            disks.full().ifPresent(problem -> checks.add(new Check("disk", Check.State.FAILED, problem, 0)));
            disks.unwatched().ifPresent(problem -> checks.add(new Check("disk", Check.State.HINT, problem, 0)));
        }
    }

    private String durability() throws FailedException, InterruptedException {
        List<String> warnings = Durability.warnings(wiring.kafka(), wiring.topics());
        if (!warnings.isEmpty()) {
            throw new FailedException(String.join(". ", warnings));
        }
        return "acknowledged data survives the loss of a broker";
    }

    private String leases() throws FailedException {
        try (EdgesLog log = new EdgesLog(wiring.kafka(), "hereabouts-doctor", wiring.topics())) {
            List<LeaseHolder> all = LeaseHolder.all(log, wiring.router().edgeTimeout());
            leased = Edges.leased(log.registry(), wiring.router().edgeTimeout());
            List<LeaseHolder> silent =
                    all.stream().filter(LeaseHolder::isSilent).toList();
            if (!silent.isEmpty()) {
                throw new FailedException(LeaseHolder.describe(silent));
            }
            return Plural.of(all.size(), "edge sends", "edges send") + " heartbeats" + readiness();
        }
    }

    /**
     * Asks each edge whether it is ready, at the HTTP address in its lease.
     *
     * @return a suffix for the check's text if the edges refuse the request, otherwise an empty string
     * @throws FailedException if an edge is not ready
     */
    private String readiness() throws FailedException {
        try {
            String problems = edges().summaries().stream()
                    .filter(edge -> edge.http() != null && !edge.reasons().isEmpty())
                    .map(edge -> "edge " + edge.id() + " is " + EdgesCommand.state(edge))
                    .collect(Collectors.joining("; "));
            if (!problems.isEmpty()) {
                throw new FailedException(problems);
            }
            return "";
        } catch (HttpStatusException e) {
            return "; readiness not checked: " + EdgeOptions.advised(e);
        }
    }

    private void checkSecurityFile() {
        try {
            List<EdgeSummary> summaries = edges().summaries();
            summaries.stream()
                    .filter(edge -> edge.securityRefusal() != null)
                    .map(edge -> "edge " + edge.id() + " has refused the security file or a password file, and cannot"
                            + " restart: " + edge.securityRefusal())
                    .findFirst()
                    .ifPresent(problem -> checks.add(new Check("security", Check.State.FAILED, problem, 0)));
            summaries.stream()
                    .filter(edge -> edge.clientIdOverlap() != null)
                    .map(edge -> edge.clientIdOverlap() + ", so one can lock the other out; give their roles"
                            + " different 'client-ids' in the security file")
                    .findFirst()
                    .ifPresent(problem -> checks.add(new Check("client ids", Check.State.WARNING, problem, 0)));
        } catch (HttpStatusException e) {
            // The check 'refusals' tells the user that the edges refuse this request.
        }
    }

    /** Returns a client of the edges that the check of the leases has found. */
    private Edges edges() {
        return new Edges(leased, mqtt.credentials().authorization());
    }

    private String world() {
        WorldIdentity.MEMORY.check(wiring);
        entity = LatestEntity.find(wiring.kafka(), wiring.topics());
        return entity.map(found -> "in memory, contains entities such as " + found.id())
                .orElse("in memory, empty");
    }

    private String postgis() throws Exception {
        PostgisStatus status = PostgisStatus.read(wiring.postgis());
        if (status.pending() > 0) {
            throw new FailedException(status.pending()
                    + " database migrations are pending; start a resolver, or run 'hereabouts world list'");
        }
        if (!failedBecauseOf.containsKey("topics")) {
            try (PostgisWorld world = PostgisWorld.open(wiring.postgis(), wiring.resolution())) {
                WorldIdentity.of(world).check(wiring);
            }
        }
        entity = status.entity();
        return wiring.postgis()
                + entity.map(found -> " contains entities such as " + found.id())
                        .orElse(" is empty");
    }

    private String edge() throws Exception {
        try {
            DoctorClient.connect(mqtt).close();
            return mqtt.address() + " accepts clients";
        } catch (Exception e) {
            String reason = MqttFailures.ofConnect(e, mqtt.client().build().getConfig(), "-h");
            throw new FailedException("cannot connect to " + mqtt.address() + ": " + reason
                    + (MqttFailures.isAccessDenied(e) ? "; " + LOG_IN : ""));
        }
    }

    /**
     * Checks the resolver by subscribing to a neighborhood at a random point near the South Pole. The neighborhood is
     * empty, so the SUBACK does not depend on a router. The point is random, so the edge cannot reuse an earlier
     * result.
     */
    private String resolver() throws Exception {
        String place = String.format(
                Locale.ROOT, "POINT (%.9f -89.5)", ThreadLocalRandom.current().nextDouble(180));
        try (DoctorClient client = DoctorClient.connect(mqtt)) {
            long begin = System.nanoTime();
            client.subscribe(DoctorClient.topic(), descriptor(place, "hereabouts-doctor"));
            return "resolves a neighborhood in " + millis(begin) + " ms";
        } catch (Exception e) {
            throw new FailedException(advised(e, "look at the log of 'hereabouts resolver'"));
        }
    }

    /**
     * Checks the routers by sending a message to a plain subscription. The edge refuses such a subscription unless
     * every partition has a running router.
     */
    private String router() throws Exception {
        String topic = DoctorClient.topic();
        String about = entity.map(found -> found.id().value()).orElse("doctor/" + UUID.randomUUID());
        try (DoctorClient client = DoctorClient.connect(mqtt)) {
            client.subscribe(topic);
            if (client.roundTrip(topic, about, ROUND_TRIP_TIMEOUT)) {
                return "delivers to a plain subscriber";
            }
        } catch (ExecutionException | FailedException e) {
            throw new FailedException(advised(e, "look at the logs of 'hereabouts router' and of the edge"));
        }
        throw new FailedException("a publication did not come back within " + ROUND_TRIP_TIMEOUT.toSeconds()
                + " s; look at the log of 'hereabouts router'");
    }

    private String roundTrip() throws Exception {
        PhysicalEntity about = entity.orElseThrow();
        Coordinate place = about.geometry().getCoordinate();
        String topic = DoctorClient.topic();
        try (DoctorClient client = DoctorClient.connect(mqtt)) {
            long begin = System.nanoTime();
            client.subscribe(
                    topic,
                    descriptor(
                            "POINT (" + place.getX() + " " + place.getY() + ")",
                            about.categories().iterator().next().path()));
            String subscribed = millis(begin);
            long published = System.nanoTime();
            if (!client.roundTrip(topic, about.id().value(), ROUND_TRIP_TIMEOUT)) {
                throw new FailedException(
                        "a publication about " + about.id() + " did not reach its neighborhood within "
                                + ROUND_TRIP_TIMEOUT.toSeconds() + " s; look at hereabouts_router_dropped_total and"
                                + " hereabouts_edge_dropped_total");
            }
            return "SUBACK after " + subscribed + " ms, publication back after " + millis(published) + " ms";
        }
    }

    /**
     * Describes an MQTT failure and its remedy. The remedy is to log in if the reason code is 0x86 or 0x87, and
     * {@code otherwise} for any other failure.
     */
    private static String advised(Exception failure, String otherwise) {
        return MqttFailures.of(failure) + "; " + (MqttFailures.isAccessDenied(failure) ? LOG_IN : otherwise);
    }

    private static String descriptor(String wkt, String category) {
        return "{\"stages\":[{\"references\":[{\"wkt\":\"" + wkt + "\"}],\"categories\":[\"" + category
                + "\"],\"where\":{\"relation\":\"dwithin\",\"distance\":1}}]}";
    }

    private static String millis(long begin) {
        return String.format(Locale.ROOT, "%.1f", (System.nanoTime() - begin) / 1e6);
    }
}
