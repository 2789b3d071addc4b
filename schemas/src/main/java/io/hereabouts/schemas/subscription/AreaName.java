package io.hereabouts.schemas.subscription;

import io.hereabouts.model.geofence.Circle;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.geofence.Polygons;
import io.hereabouts.model.neighborhood.InvalidDescriptorException;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.neighborhood.Reference;
import io.hereabouts.model.neighborhood.Stage;
import io.hereabouts.model.text.Decimals;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.DoubleStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Coordinate;

/**
 * Derives a readable name for the area of a subscription, for the events of a subscription that its client did not
 * name. The name uses only what the client sent, so it discloses nothing. Different areas can have the same name.
 */
final class AreaName {

    /** Five decimal places of a degree are about one meter. */
    private static final double PRECISION = 1e5;

    private static final String UNNAMED = "area";

    private AreaName() {}

    /**
     * Returns a name such as {@code site/depot}, {@code circle(13.4,52.5,300)} or {@code polygon(13.4,52.5)}.
     *
     * @param descriptor a canonical descriptor, or an empty string; used only if there is no geofence
     */
    static String of(@Nullable Geofence geofence, String descriptor) {
        return switch (geofence) {
            case Geofence.OfEntity of -> of.entity().value();
            case Geofence.AroundEntity around -> "around(" + around.entity() + "," + rounded(around.metres()) + ")";
            case Circle(var center, var metres) -> shape("circle", center.lon(), center.lat(), metres);
            case Geofence.Around around -> shape("around", around.metres());
            case Polygons polygons -> {
                Coordinate center = polygons.geometry().getEnvelopeInternal().centre();
                yield shape("polygon", center.getX(), center.getY());
            }
            case null, default -> {
                try {
                    yield ofMovingStage(DescriptorParser.CANONICAL.parse(descriptor));
                } catch (InvalidDescriptorException _) {
                    yield UNNAMED;
                }
            }
        };
    }

    /** Returns the entity id or the category that the moving stage refers to, if it refers to exactly one. */
    private static String ofMovingStage(NeighborhoodDescriptor descriptor) {
        Stage moving = descriptor.stages().getLast();
        List<String> names = Stream.concat(
                        moving.references().stream()
                                .map(each -> each instanceof Reference.ToEntity to
                                        ? to.id().value()
                                        : UNNAMED),
                        moving.from().stream()
                                .flatMap(index -> descriptor.stages().get(index).categories().stream())
                                .map(category -> category.path()))
                .distinct()
                .toList();
        return names.size() == 1 && names.get(0).length() <= ConstraintParser.MAX_EVENT_NAME ? names.get(0) : UNNAMED;
    }

    private static String shape(String kind, double... numbers) {
        return DoubleStream.of(numbers).mapToObj(AreaName::rounded).collect(Collectors.joining(",", kind + "(", ")"));
    }

    private static String rounded(double number) {
        return Decimals.format(Math.round(number * PRECISION) / PRECISION);
    }
}
