package io.hereabouts.schemas.record;

import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.UserProperty;
import java.util.ArrayList;
import java.util.List;

/**
 * Decodes a framed {@code Publication} of the current schema. Edges and trackers do this for every message, and Avro's
 * own reader takes several times as long for the same result. Stateless.
 */
final class PublicationDecoder {

    private PublicationDecoder() {}

    static Publication decode(byte[] framed) throws UndecodableException {
        AvroCursor in = new AvroCursor(framed, Framing.HEADER_BYTES);
        Publication publication = new Publication(
                /* topic= */ in.nextString(),
                /* location= */ in.nextIsPresent() ? location(in) : null,
                /* geofence= */ in.nextIsPresent() ? in.nextString() : null,
                /* publicationId= */ in.nextString(),
                /* publisher= */ in.nextString(),
                /* edge= */ in.nextString(),
                /* qos= */ in.nextInt(),
                /* retain= */ in.nextBoolean(),
                /* eventTime= */ in.nextLong(),
                /* messageExpiryInterval= */ in.nextIsPresent() ? in.nextLong() : null,
                /* payloadFormatIndicator= */ in.nextIsPresent() ? in.nextInt() : null,
                /* contentType= */ in.nextIsPresent() ? in.nextString() : null,
                /* responseTopic= */ in.nextIsPresent() ? in.nextString() : null,
                /* correlationData= */ in.nextIsPresent() ? in.nextCopiedBytes() : null,
                /* userProperties= */ userProperties(in),
                /* payload= */ in.nextCopiedBytes());
        in.requireEnd("Publication");
        return publication;
    }

    private static LonLat location(AvroCursor in) throws UndecodableException {
        return new LonLat(
                /* lon= */ in.nextDouble(),
                /* lat= */ in.nextDouble(),
                /* accuracy= */ in.nextFloat(),
                /* shown= */ in.nextBoolean(),
                /* time= */ in.nextIsPresent() ? in.nextLong() : null);
    }

    private static List<UserProperty> userProperties(AvroCursor in) throws UndecodableException {
        List<UserProperty> properties = new ArrayList<>();
        for (int count = in.nextBlock(); count > 0; count = in.nextBlock()) {
            if (count > DecodedSize.MAX_USER_PROPERTIES - properties.size()) {
                throw new UndecodableException("more than " + DecodedSize.MAX_USER_PROPERTIES + " user properties");
            }
            for (int i = 0; i < count; i++) {
                properties.add(new UserProperty(in.nextString(), in.nextString()));
            }
        }
        return properties;
    }
}
