package io.hereabouts.connectors.source.feed;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.cluster.publish.PublicationSink;
import io.hereabouts.connectors.replay.FeedItem;
import io.hereabouts.connectors.replay.RecordMapper;
import io.hereabouts.connectors.replay.RecordMapper.Mapped;
import io.hereabouts.connectors.replay.RowMapping;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.geometry.ReportedLocation;
import io.hereabouts.schemas.json.JsonMappers;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.mqtt.FeedMark;
import io.hereabouts.schemas.mqtt.ItemRemoval;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What must be written to make the published items equal to a listing. Times are milliseconds since 1970.
 *
 * @param updates the items that are new, have changed, or are due for a refresh
 * @param removed the items that are no longer listed, or have ended
 * @param forgotten the entities that have no item left in this feed
 * @param goneBack the number of listed items whose time is older than it has been
 */
record FeedChanges(
        List<ItemUpdate> updates, Map<RetainedKey, PublishedItem> removed, Set<String> forgotten, int goneBack) {

    List<FeedItem> items(FeedMark mark) {
        return updates.stream()
                .filter(update -> update.mark() == mark)
                .map(ItemUpdate::item)
                .toList();
    }

    /** Returns what must be stored before the {@link #endings} are sent. The entries keep their earlier places. */
    Map<RetainedKey, @Nullable PublishedItem> inDoubtBeforeEndings() {
        Map<RetainedKey, @Nullable PublishedItem> entries = new HashMap<>();
        removed.forEach((key, last) -> entries.put(key, last.inDoubt()));
        for (ItemUpdate update : updates) {
            if (update.last() != null && update.mayVacateArea()) {
                entries.put(update.item().key(), update.last().inDoubt());
            }
        }
        return entries;
    }

    /** Returns what must be stored before the {@link #publications} are sent. */
    Map<RetainedKey, @Nullable PublishedItem> inDoubtBeforePublications(long now) {
        Map<RetainedKey, @Nullable PublishedItem> entries = new HashMap<>();
        for (ItemUpdate update : updates) {
            if (update.mark() == FeedMark.CHANGE) {
                entries.put(
                        update.item().key(),
                        update.toPublished(/* isRetained= */ false, now).inDoubt());
            }
        }
        return entries;
    }

    /** Returns what must be stored after Kafka has acknowledged the publications. A removed item has null. */
    Map<RetainedKey, @Nullable PublishedItem> done(RowMapping mapping, long now) {
        Map<RetainedKey, @Nullable PublishedItem> entries = new HashMap<>();
        removed.keySet().forEach(key -> entries.put(key, null));
        updates.forEach(update -> entries.put(update.item().key(), update.toPublished(mapping.retain(), now)));
        return entries;
    }

    /**
     * Returns the messages that end items, values, or a warning in a part of its area. Kafka must acknowledge them
     * before the {@link #publications} are sent, so that new ids fit into the tracker's limits, and so that no past
     * state has an item beside its successor.
     */
    List<Mapped> endings(RowMapping mapping) {
        List<Mapped> endings = new ArrayList<>();
        removed.forEach((key, last) -> {
            EntityId entity = EntityId.of(key.entity());
            if (mapping.retain()) {
                endings.add(new Mapped(entity, clearing(key, last).build(), /* isNoFix= */ true));
            }
            if (forgotten.contains(key.entity())) {
                endings.add(removal(key, last));
            } else if (last.fields() != null && last.geofence() == null) {
                // The latest state has no values of a message with a geofence.
                endings.add(new Mapped(entity, lossOfFields(key, last.fields(), last.time()), /* isNoFix= */ true));
            }
        });
        updates.forEach(update -> addEndings(update, mapping, endings));
        return endings;
    }

    private static void addEndings(ItemUpdate update, RowMapping mapping, List<Mapped> endings) {
        PublishedItem last = update.last();
        if (last == null) {
            return;
        }
        RetainedKey key = update.item().key();
        List<Publication> publications = new ArrayList<>();
        if (mapping.retain() && update.mayVacateArea()) {
            publications.add(clearing(key, last)
                    .setRetain(false)
                    .setUserProperties(last.content().addTo(update.place().toProperties()))
                    .build());
        }
        if (!update.outdatedFields().isEmpty() && last.geofence() == null) {
            // A tracker merges the fields of a late message, unless a newer message has removed them.
            publications.add(lossOfFields(key, update.outdatedFields(), last.newestRead()));
        }
        publications.forEach(each -> endings.add(new Mapped(EntityId.of(key.entity()), each, /* isNoFix= */ true)));
    }

    /**
     * Returns the publications of the items that are new, have changed, or are due for a refresh. They are followed by
     * the removals of the topic names that an entity has left, so that the entity is never without one.
     */
    List<Mapped> publications(RowMapping mapping, UserPropertyNames names, long now) {
        List<Mapped> publications = new ArrayList<>();
        for (ItemUpdate each : updates) {
            publications.add(each.item().publication(mapping, each.mark(), each.time(), each.payload(), names, now));
        }
        removed.forEach((key, last) -> {
            if (!forgotten.contains(key.entity()) && last.geofence() == null) {
                publications.add(removal(key, last));
            }
        });
        return publications;
    }

    private Mapped removal(RetainedKey key, PublishedItem last) {
        ItemRemoval removal = new ItemRemoval(
                key.topic(), last.fields(), last.latestPossibleTime(), forgotten.contains(key.entity()));
        Publication request = PublicationSink.command(ItemRemoval.PUBLISHER, TrackerTopics.FORGET, removal.toJson())
                .build();
        return new Mapped(EntityId.of(key.entity()), request, /* isNoFix= */ false);
    }

    /** Returns the empty publication that clears a retained item, with the item's last place and content. */
    private static Publication.Builder clearing(RetainedKey key, PublishedItem last) {
        Publication.Builder clearing = command(key.topic(), "")
                .setRetain(true)
                .setUserProperties(last.content().addTo(List.of()));
        Location at = last.location();
        if (at != null) {
            // The location is no fix, because the item is no longer there.
            clearing.setLocation(new ReportedLocation(at)
                    .dated(OptionalLong.of(ReportedLocation.NOT_MEASURED))
                    .toRecord(/* shown= */ false));
        }
        if (last.geofence() != null) {
            clearing.setGeofence(last.geofence());
        }
        return clearing;
    }

    /**
     * Returns the publication that removes values of an item while its entity remains, as when the topic name of a bus
     * changes with its route. It hides no values that are newer than the given time.
     */
    private static Publication lossOfFields(RetainedKey key, List<String> fields, long time) {
        ObjectNode nulls = JsonMappers.PLAIN.createObjectNode();
        fields.forEach(nulls::putNull);
        return command(key.topic(), nulls.toString())
                .setEventTime(time)
                .setUserProperties(List.of(FeedMark.REFRESH.toProperty()))
                .build();
    }

    private static Publication.Builder command(String topic, String payload) {
        return PublicationSink.command(RecordMapper.PUBLISHER, topic, payload);
    }
}
