package io.hereabouts.cli.world;

import io.hereabouts.cli.common.InputException;
import io.hereabouts.cli.common.InputText;
import io.hereabouts.cli.common.Json;
import io.hereabouts.cli.common.Plural;
import io.hereabouts.cli.common.WorldAccess;
import io.hereabouts.cli.console.ConsoleClient;
import io.hereabouts.cli.launcher.Wiring;
import io.hereabouts.cli.launcher.WorldSource;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.neighborhood.InvalidDescriptorException;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.world.RecentPositions;
import io.hereabouts.world.Resolution;
import io.hereabouts.world.UnknownReferences;
import io.hereabouts.world.UnresolvableException;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.exporting.GeoJsonExport;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.Spec;

@Command(
        name = "resolve",
        description = {
            "Prints the entities that a neighborhood contains.",
            "Resolves a descriptor against the world model, and prints the result of each stage. Use the"
                    + " command to test a descriptor before you subscribe with it. See docs/guides/neighborhoods.md.",
            "A world model in memory is loaded from Kafka only if the console of the same system cannot answer."
        },
        footer = {"hereabouts resolve near.json", "hereabouts resolve near.json --geojson > near.geojson"})
public final class ResolveCommand implements Callable<Integer> {

    @Mixin
    private ConsoleClient console;

    @Parameters(paramLabel = "FILE", description = "JSON file with a neighborhood descriptor; - reads standard input")
    private Path file = Path.of("-");

    @Option(names = "--json", description = "print the result as JSON")
    private boolean json;

    @Option(names = "--geojson", description = "print the entities as a GeoJSON FeatureCollection")
    private boolean geoJson;

    @Spec
    private CommandSpec spec;

    private record Result(String neighborhood, long worldVersion, List<List<String>> stages, List<String> selected) {}

    @Override
    public Integer call() throws Exception {
        StackSettings settings = console.settings();
        DescriptorParser parser = new DescriptorParser(Settings.descriptorLimits(settings));
        String text = InputText.read("", file);
        NeighborhoodDescriptor descriptor = descriptor(parser, text);
        Wiring wiring = Wiring.of(settings);
        try {
            PrintWriter err = spec.commandLine().getErr();
            if (settings.world().kind() == StackSettings.Kind.POSTGIS) {
                if (console.isNamed()) {
                    err.println("note: the console is not asked, because the world model is in PostGIS");
                }
            } else if (console.hasAddress()) {
                ParseResult typed = spec.commandLine().getParseResult();
                boolean isLoginTyped = typed.hasMatchedOption('u') || typed.hasMatchedOption('P');
                Optional<ResolutionReport> answer = new ConsoleResolver(console, isLoginTyped, err)
                        .resolve(descriptor, text, WorldAccess.entitiesTopic(settings, wiring));
                if (answer.isPresent()) {
                    print(descriptor, answer.get());
                    return 0;
                }
            }
            try (WorldSource world = WorldAccess.world(settings, wiring);
                    RecentPositions positions = wiring.positions()) {
                Resolution resolution = world.world().resolve(descriptor, UnknownReferences.REFUSE, positions);
                print(descriptor, ResolutionReport.of(descriptor, resolution, world.world()));
                return 0;
            }
        } catch (UnresolvableException e) {
            throw new InputException(file + ": " + e.getMessage());
        }
    }

    private NeighborhoodDescriptor descriptor(DescriptorParser parser, String text) throws InputException {
        try {
            return parser.parse(text);
        } catch (InvalidDescriptorException e) {
            throw new InputException(file + ": " + e.getMessage());
        }
    }

    private void print(NeighborhoodDescriptor descriptor, ResolutionReport resolution) throws Exception {
        WorldModel world = resolution.entities();
        PrintWriter out = spec.commandLine().getOut();
        List<List<String>> stages =
                resolution.stages().stream().map(ResolveCommand::values).toList();
        if (geoJson) {
            out.print(featureCollection(resolution.selected(), world));
            out.flush();
        } else if (json) {
            out.println(Json.of(new Result(
                    descriptor.id().value(), resolution.worldVersion(), stages, values(resolution.selected()))));
        } else {
            for (int i = 0; i < stages.size(); i++) {
                String selected = descriptor.select().contains(i) ? ", selected" : "";
                String entities = Plural.entities(stages.get(i).size());
                if (descriptor.stages().get(i).moving()) {
                    entities = "moving, " + (descriptor.takesAnyEntity() ? "any publication" : entities)
                            + " if its location meets the stage's condition (references: "
                            + resolution.movingReferences() + ")";
                }
                out.println("stage " + i + ": " + entities + selected);
                printWithNames(resolution.stages().get(i), world, out);
            }
            out.println("neighborhood " + descriptor.id() + ": "
                    + (descriptor.takesAnyEntity()
                            ? "any entity"
                            : Plural.entities(resolution.selected().size())) + ", world version "
                    + resolution.worldVersion());
        }
        resolution.warnings().forEach(text -> spec.commandLine().getErr().println("warning: " + text));
    }

    private static void printWithNames(List<EntityId> ids, WorldModel world, PrintWriter out) throws Exception {
        Map<EntityId, String> names = new HashMap<>();
        world.entities(ids, entity -> names.put(entity.id(), WorldListCommand.nameColumn(entity.properties())));
        ids.forEach(id -> out.println("  " + id + names.getOrDefault(id, "")));
    }

    private static List<String> values(List<EntityId> ids) {
        return ids.stream().map(EntityId::value).toList();
    }

    private static String featureCollection(List<EntityId> ids, WorldModel world) throws Exception {
        StringWriter text = new StringWriter();
        try (GeoJsonExport export = new GeoJsonExport(text, GeoJsonExport.Form.COLLECTION)) {
            for (EntityId id : ids) {
                Optional<PhysicalEntity> entity = world.entity(id);
                if (entity.isPresent()) {
                    export.write(entity.get());
                }
            }
        }
        return text.toString();
    }
}
