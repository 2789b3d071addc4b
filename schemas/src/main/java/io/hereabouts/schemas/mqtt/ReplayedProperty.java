package io.hereabouts.schemas.mqtt;

import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.UserProperty;
import java.util.List;

/**
 * The user property {@code replayed}, whose value {@code true} marks a publication as replayed history. Every
 * publication without this mark is live, whatever its event time. Stateless.
 */
public final class ReplayedProperty {

    private static final String TRUE = "true";

    private ReplayedProperty() {}

    public static UserProperty mark(UserPropertyNames names) {
        return new UserProperty(names.replayed(), TRUE);
    }

    /** Returns the mark, followed by the property of a {@link ReplayId} unless that is {@link ReplayId#NONE}. */
    public static List<UserProperty> marks(String replay, UserPropertyNames names) {
        return replay.equals(ReplayId.NONE)
                ? List.of(mark(names))
                : List.of(mark(names), new UserProperty(names.replayId(), replay));
    }

    /** Returns whether a publisher may send this value, which is the case for {@code true} and {@code false}. */
    public static boolean isValid(String value) {
        return value.equals(TRUE) || value.equals("false");
    }

    public static boolean isIn(Publication publication, UserPropertyNames names) {
        for (UserProperty property : publication.getUserProperties()) {
            if (property.getName().equals(names.replayed())) {
                return property.getValue().equals(TRUE);
            }
        }
        return false;
    }
}
