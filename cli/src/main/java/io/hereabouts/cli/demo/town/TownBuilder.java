package io.hereabouts.cli.demo.town;

import io.hereabouts.cli.demo.town.StreetPlan.Block;
import io.hereabouts.cli.demo.town.StreetPlan.Use;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.model.entity.PhysicalEntity;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeSet;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.LineString;
import org.locationtech.jts.geom.Polygon;
import org.locationtech.jts.linearref.LengthIndexedLine;

/** Generates the entities of a {@link Town} from a {@link StreetPlan}. An instance builds one town. */
final class TownBuilder {

    private static final int DETECTORS = 64;
    private static final int CAR_PARKS = 6;
    private static final double RIVER_HALF_WIDTH_METRES = 36;
    private static final double KERB_METRES = 8;

    /** The names of the districts, from the town center outwards. */
    private static final List<String> DISTRICTS =
            List.of("Old Town", "Southbank", "Kingsfield", "Fairview", "Highgate", "Millbrook", "Ashgrove", "Larkhill");

    private static final List<String> PARKS = List.of("Abbey Gardens", "Victoria Park", "The Common", "Jubilee Park");

    private final Random random;
    private final StreetPlan plan;
    private final List<Block> vacant;
    private final List<PhysicalEntity> entities = new ArrayList<>();
    private final Map<String, Integer> lastNumbers = new HashMap<>();

    TownBuilder(long seed) {
        this.random = new Random(seed);
        this.plan = new StreetPlan(random);
        this.vacant = new ArrayList<>(plan.blocks);
    }

    Town build() {
        addDistricts();
        addRiver();
        Polygon depot = takeBlockNear(new Coordinate(560, 330), 10_000);
        add("depot", "site/depot", Plane.buffer(depot, -KERB_METRES), BusNetwork.DEPOT_NAME);
        add("square", "place/square", Plane.buffer(takeBlockNear(Plane.CENTRE, 4_000), -KERB_METRES), "Market Square");
        for (int i = 0; i < CAR_PARKS; i++) {
            addCarPark(new LengthIndexedLine(plan.ring.line())
                    .extractPoint(plan.ring.line().getLength() * i / CAR_PARKS));
        }
        fillBlocks();

        Street lane = new Street(
                "Depot Lane",
                Street.Kind.SERVICE,
                StreetPlan.longest(StreetPlan.crossing(depot, 0, 0).intersection(depot)));
        List<Street> streets = new ArrayList<>(plan.streets);
        streets.add(lane);
        StreetNetwork network = new StreetNetwork(streets);
        for (Street street : streets) {
            add("road", street.kind().category, StreetNetwork.join(network.sections(street)), street.name());
        }
        addDetectors();
        BusNetwork buses = new BusNetwork(plan, network, lane, random);
        buses.stops.forEach(stop -> add("stop", "site/stop", Plane.point(stop.sign()), stop.name()));
        return new Town(entities, buses.lines);
    }

    /**
     * Adds the districts. Their borders are the river, the ring road and the roads that lead outwards from the ring.
     */
    private void addDistricts() {
        List<LineString> borders = new ArrayList<>(List.of(plan.limits, plan.river, plan.ring.line()));
        plan.radials.forEach(radial -> borders.add(radial.line()));
        List<Polygon> districts = Plane.faces(StreetNetwork.split(borders)).stream()
                .sorted(Comparator.comparingDouble(Plane.point(Plane.CENTRE)::distance))
                .toList();
        for (int i = 0; i < districts.size(); i++) {
            add("zone", "zone/district", districts.get(i), DISTRICTS.get(i % DISTRICTS.size()));
        }
    }

    private void addRiver() {
        Geometry water = Plane.buffer(plan.river, RIVER_HALF_WIDTH_METRES)
                .intersection(Plane.GEOMETRY.createPolygon(plan.limits.getCoordinates()));
        add("river", "water/river", water, "River Wend");
        Geometry span = Plane.buffer(water, 6);
        Iterator<String> names =
                List.of("Old Bridge", "Mill Bridge", "Iron Bridge").iterator();
        for (Street street : List.of(plan.bridgeStreet, plan.ring)) {
            Geometry decks = Plane.buffer(street.line(), 11).intersection(span);
            Plane.parts(decks, Polygon.class).forEach(deck -> add("bridge", "bridge", deck, names.next()));
        }
    }

    private void addCarPark(Coordinate near) {
        Block block = Collections.min(
                vacant.stream().filter(each -> each.use() == Use.HOUSES).toList(),
                // The area is added to the distance, so that a small block is preferred to a nearer but larger block.
                Comparator.comparingDouble(
                        each -> each.centre().distance(near) + each.area().getArea() / 25));
        vacant.remove(block);
        add("parking", "parking/lot", Plane.buffer(block.area(), -KERB_METRES), Map.of());
    }

    private Polygon takeBlockNear(Coordinate near, double minSquareMetres) {
        Block block = Collections.min(
                vacant.stream()
                        .filter(each -> each.use() == Use.HOUSES && each.area().getArea() > minSquareMetres)
                        .toList(),
                Comparator.comparingDouble(each -> each.centre().distance(near)));
        vacant.remove(block);
        return block.area();
    }

    private void fillBlocks() {
        Iterator<String> parks = PARKS.iterator();
        for (Block block : vacant) {
            Polygon area = block.area();
            switch (block.use()) {
                case HOUSES -> {
                    add("block", "landuse/residential", area, Map.of());
                    Buildings.in(area, random).forEach(building -> add("building", "building", building, Map.of()));
                }
                case PARK -> add("park", "park", area, parks.next());
                case RIVERSIDE -> add("land", "landuse/grass", area, Map.of());
                case COUNTRYSIDE ->
                    add("land", random.nextInt(3) == 0 ? "landuse/forest" : "landuse/farmland", area, Map.of());
            }
        }
    }

    /** Spreads the detectors evenly over the main streets, and numbers them from the outskirts to the center. */
    private void addDetectors() {
        List<Street> streets = plan.streets.stream().filter(Street::isMain).toList();
        LengthIndexedLine all = new LengthIndexedLine(
                Plane.GEOMETRY.buildGeometry(streets.stream().map(Street::line).toList()));
        List<Coordinate> places = new ArrayList<>();
        for (int i = 0; i < DETECTORS; i++) {
            places.add(all.extractPoint(all.getEndIndex() * (i + 0.5) / DETECTORS));
        }
        places.sort(Comparator.comparingDouble(Plane.CENTRE::distance).reversed());
        for (Coordinate place : places) {
            Street street = Collections.min(
                    streets, Comparator.comparingDouble(each -> each.line().distance(Plane.point(place))));
            add("detector", "detector", Plane.point(place), Map.of("street", street.name()));
        }
    }

    private void add(String idPrefix, String category, Geometry metres, String name) {
        add(idPrefix, category, metres, Map.of("name", name));
    }

    private void add(String idPrefix, String category, Geometry metres, Map<String, String> properties) {
        if (!metres.isEmpty()) {
            entities.add(new PhysicalEntity(
                    EntityId.of(idPrefix + "/" + lastNumbers.merge(idPrefix, 1, Integer::sum)),
                    Plane.toDegrees(metres),
                    new TreeSet<>(List.of(Category.of(category))),
                    new EntityProperties(properties)));
        }
    }
}
