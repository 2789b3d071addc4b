package io.hereabouts.schemas.record;

import io.hereabouts.schemas.avro.Applied;
import io.hereabouts.schemas.avro.CopyCause;
import io.hereabouts.schemas.avro.CopyKind;
import io.hereabouts.schemas.avro.Delivery;
import io.hereabouts.schemas.avro.EdgeCheckpoint;
import io.hereabouts.schemas.avro.EdgeLease;
import io.hereabouts.schemas.avro.EdgeRemoval;
import io.hereabouts.schemas.avro.Entity;
import io.hereabouts.schemas.avro.FilterInterest;
import io.hereabouts.schemas.avro.FilterPosition;
import io.hereabouts.schemas.avro.GroupFailover;
import io.hereabouts.schemas.avro.InterestRequest;
import io.hereabouts.schemas.avro.NameKind;
import io.hereabouts.schemas.avro.NeighborhoodStatus;
import io.hereabouts.schemas.avro.Owner;
import io.hereabouts.schemas.avro.PartitionExpansionState;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.QueuePage;
import io.hereabouts.schemas.avro.QueuedCopy;
import io.hereabouts.schemas.avro.ReceivedPublish;
import io.hereabouts.schemas.avro.Resolved;
import io.hereabouts.schemas.avro.RetainFlag;
import io.hereabouts.schemas.avro.SessionClaim;
import io.hereabouts.schemas.avro.SessionCursor;
import io.hereabouts.schemas.avro.Slice;
import io.hereabouts.schemas.avro.StoredPlaceholder;
import io.hereabouts.schemas.avro.StoredQueue;
import io.hereabouts.schemas.avro.StoredRetainedGap;
import io.hereabouts.schemas.avro.StoredSubscription;
import io.hereabouts.schemas.avro.UnsentRetained;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.avro.Will;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.avro.specific.SpecificRecord;

/** Generates seeded random records of every schema. */
final class Records {

    private Records() {}

    /** Returns the current schema ids for which records can be generated. */
    static IntStream kinds() {
        return SchemaIds.all().headMap(SchemaIds.BASE + 20).values().stream().mapToInt(SchemaIds::currentId);
    }

    static SpecificRecord random(SplittableRandom r, int kind) {
        return switch (kind) {
            case SchemaIds.PUBLICATION -> publication(r);
            case SchemaIds.INTEREST_REQUEST -> new InterestRequest(text(r), number(r));
            case SchemaIds.SLICE -> new Slice(number(r), number(r), number(r), integer(r), integer(r), bytes(r));
            case SchemaIds.FILTER_INTEREST -> new FilterInterest(number(r), number(r), number(r));
            case SchemaIds.OWNER -> new Owner(text(r));
            case SchemaIds.DELIVERY ->
                new Delivery(
                        integer(r), integer(r), number(r), integer(r), number(r), list(r, () -> number(r)), bytes(r));
            case SchemaIds.RESOLVED ->
                new Resolved(
                        number(r),
                        integer(r),
                        text(r),
                        number(r),
                        integer(r),
                        list(r, () -> new FilterPosition(integer(r), number(r))),
                        integer(r),
                        null);
            case SchemaIds.APPLIED -> new Applied(integer(r), integer(r), number(r), number(r));
            case SchemaIds.ENTITY ->
                new Entity(
                        number(r),
                        list(r, () -> text(r)),
                        r.nextBoolean() ? null : bytes(r),
                        list(r, r::nextDouble),
                        list(r, r::nextDouble),
                        text(r));
            case SchemaIds.STORED_SUBSCRIPTION ->
                new StoredSubscription(
                        text(r),
                        text(r),
                        text(r),
                        text(r),
                        NameKind.GEOFENCE_ID,
                        "",
                        "",
                        "",
                        integer(r),
                        r.nextBoolean(),
                        r.nextBoolean(),
                        integer(r),
                        r.nextBoolean() ? null : integer(r));
            case SchemaIds.EDGE_LEASE ->
                new EdgeLease(
                        text(r), integer(r), integer(r), text(r), text(r), r.nextLong(), text(r), r.nextBoolean());
            case SchemaIds.WILL -> new Will(text(r), number(r), bytes(r));
            case SchemaIds.SESSION_CLAIM ->
                new SessionClaim(
                        text(r), r.nextBoolean() ? null : text(r), r.nextBoolean(), r.nextBoolean() ? null : text(r));
            case SchemaIds.SESSION_CURSOR ->
                new SessionCursor(
                        number(r),
                        r.nextBoolean() ? null : number(r),
                        text(r),
                        r.nextBoolean(),
                        list(
                                r,
                                () -> new ReceivedPublish(
                                        integer(r), text(r), r.nextBoolean(), text(r), number(r), integer(r))),
                        null,
                        r.nextBoolean() ? null : queue(r),
                        null);
            case SchemaIds.QUEUE_PAGE ->
                new QueuePage(list(r, () -> copyKind(r)), list(r, () -> cause(r)), list(r, () -> copy(r)));
            case SchemaIds.EDGE_CHECKPOINT ->
                new EdgeCheckpoint(
                        text(r),
                        number(r),
                        r.nextBoolean(),
                        number(r),
                        numbers(r),
                        number(r),
                        numbers(r),
                        number(r),
                        integer(r),
                        numbers(r),
                        numbers(r),
                        list(r, () -> new GroupFailover(text(r), number(r), number(r))));
            case SchemaIds.EDGE_REMOVAL -> new EdgeRemoval(text(r), text(r));
            case SchemaIds.NEIGHBORHOOD_STATUS ->
                new NeighborhoodStatus(text(r), number(r), integer(r), list(r, () -> text(r)), text(r), text(r), null);
            case SchemaIds.PARTITION_EXPANSION_STATE ->
                new PartitionExpansionState(integer(r), integer(r), integer(r), integer(r), r.nextBoolean());
            default -> throw new IllegalArgumentException("kind " + kind);
        };
    }

    private static StoredQueue queue(SplittableRandom r) {
        return new StoredQueue(
                text(r),
                number(r),
                numbers(r),
                r.nextBoolean(),
                r.nextBoolean(),
                list(r, () -> integer(r)),
                bytes(r),
                number(r),
                integer(r),
                bytes(r),
                Map.of(text(r), number(r)),
                number(r),
                r.nextBoolean(),
                list(
                        r,
                        () -> new StoredPlaceholder(
                                number(r),
                                list(
                                        r,
                                        () -> new UnsentRetained(
                                                text(r), integer(r), integer(r), number(r), numbers(r))))),
                r.nextBoolean()
                        ? null
                        : new StoredRetainedGap(
                                numbers(r),
                                numbers(r),
                                r.nextBoolean() ? null : numbers(r),
                                r.nextBoolean(),
                                r.nextBoolean()));
    }

    private static CopyKind copyKind(SplittableRandom r) {
        return new CopyKind(
                text(r),
                integer(r),
                integer(r),
                list(r, () -> text(r)),
                List.of(),
                list(r, () -> integer(r)),
                r.nextBoolean() ? RetainFlag.CLEARED : RetainFlag.RETAINED,
                list(r, () -> text(r)),
                text(r),
                list(r, () -> text(r)),
                r.nextBoolean(),
                list(r, () -> integer(r)),
                text(r),
                text(r));
    }

    private static CopyCause cause(SplittableRandom r) {
        return new CopyCause(
                text(r),
                list(r, () -> text(r)),
                text(r),
                list(r, () -> text(r)),
                text(r),
                integer(r),
                text(r),
                r.nextBoolean());
    }

    private static QueuedCopy copy(SplittableRandom r) {
        return new QueuedCopy(integer(r), number(r), number(r), r.nextBoolean() ? null : number(r), integer(r));
    }

    private static List<Long> numbers(SplittableRandom r) {
        return list(r, () -> number(r));
    }

    static Publication publication(SplittableRandom r) {
        return new Publication(
                "t" + text(r),
                null,
                null,
                text(r),
                text(r),
                text(r),
                r.nextInt(3),
                r.nextBoolean(),
                number(r),
                r.nextBoolean() ? null : number(r),
                r.nextBoolean() ? null : r.nextInt(2),
                r.nextBoolean() ? null : text(r),
                r.nextBoolean() ? null : text(r),
                r.nextBoolean() ? null : bytes(r),
                list(r, () -> new UserProperty(text(r), text(r))),
                bytes(r));
    }

    static String text(SplittableRandom r) {
        StringBuilder out = new StringBuilder();
        for (int n = r.nextInt(12); n > 0; n--) {
            out.appendCodePoint(r.nextInt(4) == 0 ? r.nextInt(0x1f300, 0x1f600) : r.nextInt(0x20, 0x2ff));
        }
        return out.toString();
    }

    static long number(SplittableRandom r) {
        return switch (r.nextInt(5)) {
            case 0 -> Long.MIN_VALUE;
            case 1 -> Long.MAX_VALUE;
            case 2 -> 0;
            default -> r.nextLong() >> r.nextInt(64);
        };
    }

    static int integer(SplittableRandom r) {
        return switch (r.nextInt(5)) {
            case 0 -> Integer.MIN_VALUE;
            case 1 -> Integer.MAX_VALUE;
            default -> r.nextInt() >> r.nextInt(32);
        };
    }

    static ByteBuffer bytes(SplittableRandom r) {
        byte[] bytes = new byte[r.nextInt(8) == 0 ? r.nextInt(5_000) : r.nextInt(20)];
        r.nextBytes(bytes);
        return ByteBuffer.wrap(bytes);
    }

    private static <T> List<T> list(SplittableRandom r, Supplier<T> element) {
        List<T> list = new ArrayList<>();
        for (int n = r.nextInt(5); n > 0; n--) {
            list.add(element.get());
        }
        return list;
    }
}
