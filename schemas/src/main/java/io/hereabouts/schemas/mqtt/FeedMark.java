package io.hereabouts.schemas.mqtt;

import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.UserProperty;
import org.jspecify.annotations.Nullable;

/**
 * Marks a publication as an item of an HTTP feed. The feed lists the item from the arrival of its first publication
 * until the source removes it, whatever the item's own time is. The mark is an {@linkplain
 * UserPropertyNames#isInternal internal} user property.
 */
public enum FeedMark {

    /** The item is new, or has changed. */
    CHANGE("change"),

    /** The feed still lists the item, unchanged. That keeps the item fresh, but is no news for subscribers. */
    REFRESH("refresh"),

    /**
     * The feed has kept a version whose time had gone back. This publication repeats that version with a time that is
     * not late. It changes the state, but subscribers already have the version.
     */
    CORRECTION("correction");

    private static final String NAME = UserPropertyNames.INTERNAL + "feed";

    private final String value;

    FeedMark(String value) {
        this.value = value;
    }

    public UserProperty toProperty() {
        return new UserProperty(NAME, value);
    }

    /** Returns whether a publication repeats a version of an item that subscribers already have. */
    public static boolean isRepetition(Publication publication) {
        FeedMark mark = of(publication);
        return mark != null && mark != CHANGE;
    }

    /** Returns the mark of a publication; null if the publication is no item of a feed. */
    public static @Nullable FeedMark of(Publication publication) {
        if (publication.getEdge().isEmpty()) {
            for (UserProperty property : publication.getUserProperties()) {
                if (property.getName().equals(NAME)) {
                    String sent = property.getValue();
                    return sent.equals(REFRESH.value) ? REFRESH : sent.equals(CORRECTION.value) ? CORRECTION : CHANGE;
                }
            }
        }
        return null;
    }
}
