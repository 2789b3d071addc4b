package io.hereabouts.schemas.record;

import io.hereabouts.schemas.avro.Applied;
import io.hereabouts.schemas.avro.Barrier;
import io.hereabouts.schemas.avro.Contribution;
import io.hereabouts.schemas.avro.Delivery;
import io.hereabouts.schemas.avro.EdgeCheckpoint;
import io.hereabouts.schemas.avro.EdgeLease;
import io.hereabouts.schemas.avro.EdgeRemoval;
import io.hereabouts.schemas.avro.Entity;
import io.hereabouts.schemas.avro.EntityState;
import io.hereabouts.schemas.avro.Envelope;
import io.hereabouts.schemas.avro.FieldReport;
import io.hereabouts.schemas.avro.FilterInterest;
import io.hereabouts.schemas.avro.InterestRequest;
import io.hereabouts.schemas.avro.Members;
import io.hereabouts.schemas.avro.NeighborhoodStatus;
import io.hereabouts.schemas.avro.Owner;
import io.hereabouts.schemas.avro.PartitionExpansionState;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.QueuePage;
import io.hereabouts.schemas.avro.RelayedPublication;
import io.hereabouts.schemas.avro.Resolved;
import io.hereabouts.schemas.avro.SchemaText;
import io.hereabouts.schemas.avro.SessionClaim;
import io.hereabouts.schemas.avro.SessionCursor;
import io.hereabouts.schemas.avro.Slice;
import io.hereabouts.schemas.avro.StoredAdmission;
import io.hereabouts.schemas.avro.StoredSubscription;
import io.hereabouts.schemas.avro.TrackPage;
import io.hereabouts.schemas.avro.TrackedEntity;
import io.hereabouts.schemas.avro.UploadWatermark;
import io.hereabouts.schemas.avro.UptimeCheckpoint;
import io.hereabouts.schemas.avro.WebhookTestMessage;
import io.hereabouts.schemas.avro.Will;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.stream.Collectors;
import org.apache.avro.Schema;
import org.apache.avro.SchemaNormalization;

/**
 * The fixed ids of all Avro schemas, and the table from which this process decodes records. Thread-safe.
 *
 * <p>The schema of an id never changes. A schema that gains a field gets a new id in {@code CURRENT}, and the old id
 * moves with its schema to {@code RETIRED}, so that the records of earlier releases stay readable. The schemas of later
 * releases are {@linkplain #learn learned} from a {@link SchemaSource}.
 */
public final class SchemaIds {

    /**
     * The number above which all schema ids lie. Schema registries count from 1 or 100,001, so a tool that queries the
     * wrong registry gets an error instead of an unrelated schema.
     */
    public static final int BASE = 1_000_000_000;

    // A new schema gets the id after the highest one. The gaps were in use, so never assign them again.
    public static final int PUBLICATION = BASE + 1;
    public static final int INTEREST_REQUEST = BASE + 2;
    public static final int SLICE = BASE + 3;
    public static final int FILTER_INTEREST = BASE + 4;
    public static final int OWNER = BASE + 5;
    public static final int DELIVERY = BASE + 50;
    public static final int RESOLVED = BASE + 7;
    public static final int APPLIED = BASE + 8;
    public static final int ENTITY = BASE + 58;
    public static final int STORED_SUBSCRIPTION = BASE + 10;
    public static final int NEIGHBORHOOD_STATUS = BASE + 12;
    public static final int PARTITION_EXPANSION_STATE = BASE + 13;
    public static final int EDGE_REMOVAL = BASE + 14;
    public static final int WILL = BASE + 15;
    public static final int SESSION_CLAIM = BASE + 16;
    public static final int QUEUE_PAGE = BASE + 59;
    public static final int EDGE_CHECKPOINT = BASE + 51;
    public static final int FIELD_REPORT = BASE + 21;
    public static final int MEMBERS = BASE + 22;
    public static final int UPLOAD_WATERMARK = BASE + 23;
    public static final int TRACK_PAGE = BASE + 64;
    public static final int ENVELOPE = BASE + 25;
    public static final int STORED_ADMISSION = BASE + 26;
    public static final int BARRIER = BASE + 28;
    public static final int RELAYED_PUBLICATION = BASE + 31;
    public static final int TRACKED_ENTITY = BASE + 66;
    public static final int UPTIME_CHECKPOINT = BASE + 33;
    public static final int SESSION_CURSOR = BASE + 68;
    public static final int EDGE_LEASE = BASE + 35;
    public static final int WEBHOOK_TEST_MESSAGE = BASE + 39;
    public static final int ENTITY_STATE = BASE + 56;
    public static final int CONTRIBUTION = BASE + 67;
    public static final int SCHEMA_TEXT = BASE + 61;

    private static final Map<Integer, Schema> CURRENT = Map.ofEntries(
            Map.entry(PUBLICATION, Publication.getClassSchema()),
            Map.entry(INTEREST_REQUEST, InterestRequest.getClassSchema()),
            Map.entry(SLICE, Slice.getClassSchema()),
            Map.entry(FILTER_INTEREST, FilterInterest.getClassSchema()),
            Map.entry(OWNER, Owner.getClassSchema()),
            Map.entry(BARRIER, Barrier.getClassSchema()),
            Map.entry(DELIVERY, Delivery.getClassSchema()),
            Map.entry(RESOLVED, Resolved.getClassSchema()),
            Map.entry(APPLIED, Applied.getClassSchema()),
            Map.entry(ENTITY, Entity.getClassSchema()),
            Map.entry(STORED_SUBSCRIPTION, StoredSubscription.getClassSchema()),
            Map.entry(NEIGHBORHOOD_STATUS, NeighborhoodStatus.getClassSchema()),
            Map.entry(EDGE_LEASE, EdgeLease.getClassSchema()),
            Map.entry(PARTITION_EXPANSION_STATE, PartitionExpansionState.getClassSchema()),
            Map.entry(EDGE_REMOVAL, EdgeRemoval.getClassSchema()),
            Map.entry(WILL, Will.getClassSchema()),
            Map.entry(SESSION_CLAIM, SessionClaim.getClassSchema()),
            Map.entry(SESSION_CURSOR, SessionCursor.getClassSchema()),
            Map.entry(QUEUE_PAGE, QueuePage.getClassSchema()),
            Map.entry(EDGE_CHECKPOINT, EdgeCheckpoint.getClassSchema()),
            Map.entry(RELAYED_PUBLICATION, RelayedPublication.getClassSchema()),
            Map.entry(FIELD_REPORT, FieldReport.getClassSchema()),
            Map.entry(MEMBERS, Members.getClassSchema()),
            Map.entry(WEBHOOK_TEST_MESSAGE, WebhookTestMessage.getClassSchema()),
            Map.entry(UPLOAD_WATERMARK, UploadWatermark.getClassSchema()),
            Map.entry(TRACK_PAGE, TrackPage.getClassSchema()),
            Map.entry(ENTITY_STATE, EntityState.getClassSchema()),
            Map.entry(TRACKED_ENTITY, TrackedEntity.getClassSchema()),
            Map.entry(UPTIME_CHECKPOINT, UptimeCheckpoint.getClassSchema()),
            Map.entry(CONTRIBUTION, Contribution.getClassSchema()),
            Map.entry(ENVELOPE, Envelope.getClassSchema()),
            Map.entry(SCHEMA_TEXT, SchemaText.getClassSchema()),
            Map.entry(STORED_ADMISSION, StoredAdmission.getClassSchema()));

    /**
     * The schemas, by id, that this release only reads. The record of an offline session or of a silent entity is never
     * written again, so a compacted Kafka topic can hold it through several releases.
     */
    private static final Map<Integer, Schema> RETIRED = read(Map.ofEntries(
            Map.entry(BASE + 6, "delivery-3.0.avsc"),
            Map.entry(BASE + 19, "edge_checkpoint-3.0.avsc"),
            Map.entry(BASE + 11, "edge_lease-2.0.avsc"),
            Map.entry(BASE + 17, "session_cursor-1.0.avsc"),
            Map.entry(BASE + 27, "session_cursor-2.0.avsc"),
            Map.entry(BASE + 20, "relayed_publication-1.0.avsc"),
            Map.entry(BASE + 18, "queue_page-3.0.avsc"),
            Map.entry(BASE + 53, "queue_page-4.1.avsc"),
            Map.entry(BASE + 24, "track_page-4.1.avsc"),
            Map.entry(BASE + 60, "track_page-4.2.avsc"),
            Map.entry(BASE + 34, "session_cursor-3.0.avsc"),
            Map.entry(BASE + 52, "session_cursor-4.2.avsc"),
            Map.entry(BASE + 32, "tracked_entity-3.0.avsc"),
            Map.entry(BASE + 54, "tracked_entity-4.0.avsc"),
            Map.entry(BASE + 57, "tracked_entity-4.2.avsc"),
            Map.entry(BASE + 55, "contribution-4.2.avsc"),
            Map.entry(BASE + 9, "entity-4.0.avsc"),
            Map.entry(BASE + 37, "entity_state-4.0.avsc"),
            Map.entry(BASE + 29, "entity_state-2.0.avsc"),
            Map.entry(BASE + 30, "tracked_entity-2.0.avsc")));

    static final SchemaTable TABLE = new SchemaTable(CURRENT, RETIRED);

    private SchemaIds() {}

    /** Returns an unmodifiable snapshot, by id, of the schemas that this process reads: current, retired or learned. */
    public static SortedMap<Integer, Schema> all() {
        return TABLE.all();
    }

    /** Returns the {@linkplain #textOf text} of each schema that this release writes, by id. */
    public static Map<Integer, String> written() {
        return CURRENT.entrySet().stream()
                .collect(Collectors.toMap(Map.Entry::getKey, schema -> textOf(schema.getValue())));
    }

    /** Returns the form in which a schema is stored for other releases, which is Avro's Parsing Canonical Form. */
    public static String textOf(Schema schema) {
        return SchemaNormalization.toParsingForm(schema);
    }

    /**
     * Returns the schema with this id. If the id is new to this process, the call blocks while the sources look it up.
     *
     * @throws UnknownSchemaException if no source has the schema, or Avro cannot resolve it
     * @throws UndecodableException if no release of Hereabouts can have this id
     */
    public static Schema schemaOf(int id) throws UndecodableException {
        return TABLE.schemaOf(id);
    }

    /**
     * Makes the records with this schema id readable in this JVM. Does nothing if the id is known. If the text is
     * malformed, or Avro cannot resolve the schema, the id stays unknown, and {@link #schemaOf} gives that reason.
     */
    public static void learn(int id, String text) {
        TABLE.learn(id, text);
    }

    /** Has a source asked for each unknown schema id that this JVM meets, until {@link #removeSource} is called. */
    public static void addSource(SchemaSource source) {
        TABLE.sources.add(source);
    }

    public static void removeSource(SchemaSource source) {
        TABLE.sources.remove(source);
    }

    /**
     * Returns the id with which this release writes records that have the schema's full name.
     *
     * @throws IllegalArgumentException if no current schema has that name
     */
    public static int currentId(Schema schema) {
        return TABLE.idOf(schema);
    }

    /** Parses schemas from the resources of this package, given as file names by id. */
    private static Map<Integer, Schema> read(Map<Integer, String> files) {
        return files.entrySet().stream().collect(Collectors.toMap(Map.Entry::getKey, file -> parse(file.getValue())));
    }

    private static Schema parse(String file) {
        try (InputStream in = SchemaIds.class.getResourceAsStream(file)) {
            return new Schema.Parser().parse(Objects.requireNonNull(in, file));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
