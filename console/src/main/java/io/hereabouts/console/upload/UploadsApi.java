package io.hereabouts.console.upload;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.console.http.Request;
import io.hereabouts.console.http.Routes;
import io.hereabouts.console.world.WorldChanges;
import io.hereabouts.runtime.http.ErrorCode;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.runtime.http.Shares;
import io.hereabouts.runtime.ops.Directories;
import io.hereabouts.runtime.ops.TemporaryFiles;
import io.hereabouts.security.HttpAuthenticator.Caller;
import io.hereabouts.security.Permission;
import io.hereabouts.table.Names;
import io.hereabouts.table.OtherFormat;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.StoredEntities;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldUnavailableException;
import io.hereabouts.world.importing.ImportSummary;
import io.hereabouts.world.importing.UntrustedGisFile;
import io.hereabouts.world.importing.UntrustedGisFile.Converted;
import io.hereabouts.world.importing.guess.ImportChoices;
import io.hereabouts.world.importing.guess.ImportGuess;
import io.hereabouts.world.importing.guess.ImportOption;
import io.hereabouts.world.importing.ids.ImportIds;
import io.hereabouts.world.importing.manifest.FileFormats.Format;
import io.hereabouts.world.writing.ImportEffect;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.eclipse.jetty.http.MimeTypes;
import org.jspecify.annotations.Nullable;

/**
 * The endpoints under {@code /api/uploads}, which import a file into the world model. A user announces the file, sends
 * it in parts, previews it as often as needed, and imports it. With these steps, the permission and the size are
 * checked before any content is sent, and no request needs a higher size limit than other requests.
 *
 * <p>Only {@link UntrustedGisFile} passes an upload to GDAL, because some of GDAL's formats can refer to other files
 * and URLs. Thread-safe.
 */
public final class UploadsApi implements AutoCloseable {

    private static final int MAX_NAME_LENGTH = 255;
    private static final int MAX_CATEGORIES = 20;

    private record Announcement(
            @Nullable String name, @Nullable Long size) {}

    private record Begun(String id) {}

    record Count(String name, long count) {}

    /**
     * The counts of an import, or of the import that a preview simulates.
     *
     * @param added null, like the other fields up to {@code replacements}, without the permission {@code read-world},
     *     because it reveals which ids exist; see {@link ImportEffect}
     * @param replaced the sum of {@code changed} and {@code unchanged}
     */
    record Outcome(
            int entities,
            @Nullable Long added,
            @Nullable Long replaced,
            @Nullable Long changed,
            @Nullable Long unchanged,
            @Nullable Long ofOtherCategory,
            @Nullable List<ImportEffect.Replacement> replacements,
            long duplicates,
            long repaired,
            long skipped,
            long rejected,
            List<UploadedEntities.Rejection> rejections,
            List<Count> categories) {}

    record Preview(
            String format,
            List<String> layers,
            List<String> columns,
            Map<String, Object> options,
            @Nullable String nameColumn,
            @Nullable String note,
            @Nullable String problem,
            Outcome outcome,
            @Nullable List<Double> bbox,
            List<UploadedEntities.Shown> features) {}

    private final WorldModel world;
    private final WorldChanges changes;
    private final Map<String, String> environment;
    private final Uploads uploads = new Uploads();
    private final Shares readings = new Shares("previews and imports", 2, Duration.ofSeconds(30));
    private final long maxEntityBytes = Runtime.getRuntime().maxMemory() / 8;

    /**
     * Creates the endpoints.
     *
     * @param changes writes the imported entities; must be thread-safe
     */
    public UploadsApi(WorldModel world, WorldChanges changes) {
        this(world, changes, System.getenv());
    }

    /** Creates the endpoints, which look for GDAL on the {@code PATH} of the given environment variables. */
    UploadsApi(WorldModel world, WorldChanges changes, Map<String, String> environment) {
        this.environment = environment;
        this.world = world;
        this.changes = changes;
    }

    public void addTo(Routes routes) {
        Permission write = Permission.WRITE_WORLD;
        routes.add(HandlerType.POST, "/api/uploads", write, this::begin);
        routes.add(
                HandlerType.GET,
                "/api/uploads/{id}",
                write,
                request -> upload(request).progress());
        routes.add(HandlerType.PATCH, "/api/uploads/{id}", write, request -> {
            String offset = request.parameters().getOrDefault("offset", "0");
            String charset = MimeTypes.getCharsetFromContentType(request.http().contentType());
            if (charset != null) {
                upload(request).declare(Request.parsed("Content-Type: charset", () -> Charset.forName(charset)));
            }
            upload(request).append(Request.number("offset", offset, Upload.MAX_BYTES), request.bytes());
            return null;
        });
        routes.add(HandlerType.DELETE, "/api/uploads/{id}", write, request -> {
            upload(request);
            uploads.delete(request.http().pathParam("id"));
            return null;
        });
        routes.add(HandlerType.POST, "/api/uploads/{id}/preview", write, request -> {
            ImportChoices given = choices(request.body(JsonNode.class));
            return preview(upload(request), given, request.caller());
        });
        routes.add(HandlerType.POST, "/api/uploads/{id}/import", write, routes.idempotent(request -> {
            ImportChoices given = choices(request.body(JsonNode.class));
            Outcome outcome = write(upload(request), given, request.caller(), request.flag("discard"));
            uploads.delete(request.http().pathParam("id"));
            return outcome;
        }));
    }

    private Begun begin(Request request) throws IOException {
        Announcement file = request.body(Announcement.class);
        String name = Request.required("name", file.name());
        long size = Request.required("size", file.size());
        if (name.isEmpty() || name.length() > MAX_NAME_LENGTH) {
            throw new HttpStatusException(400, "name: expected 1 to " + MAX_NAME_LENGTH + " characters");
        }
        if (size <= 0) {
            throw new HttpStatusException(400, "The file is empty.");
        }
        Upload.requireWithinLimit(size);
        return new Begun(uploads.begin(request.caller().owner(), name, size));
    }

    private Upload upload(Request request) {
        return uploads.get(request.caller().owner(), request.http().pathParam("id"));
    }

    /**
     * The action of a request on an upload, preview or import. It runs after the missing import options have been
     * guessed.
     */
    private interface Use<T> {
        T of(List<Part> parts, Upload upload, Upload.Reading reading, Caller caller) throws Exception;
    }

    /**
     * The uploaded file, or one of its layers, with the options that were guessed from its beginning.
     *
     * @param converted null unless GDAL has read the file
     */
    private record Part(
            String name,
            ImportChoices given,
            ImportGuess guess,
            @Nullable Converted converted) {

        ImportIds.Input input(String fileName) {
            ImportChoices choices = guess.choices();
            return new ImportIds.Input(
                    name, fileName, given, choices, choices.rules().withLimitedComplexity(), guess::reader);
        }
    }

    /**
     * Previews a complete upload.
     *
     * @throws HttpStatusException if the file or the options are refused
     */
    Preview preview(Upload upload, ImportChoices given, Caller caller) throws Exception {
        return read(upload, given, caller, this::preview);
    }

    /**
     * Imports a complete upload.
     *
     * @param mayDiscard whether the caller has confirmed that other entities may be replaced
     * @throws HttpStatusException if the file or the options are refused, or if a confirmation is missing
     */
    Outcome write(Upload upload, ImportChoices given, Caller caller, boolean mayDiscard) throws Exception {
        return read(upload, given, caller, (parts, _, reading, _) -> write(parts, upload, reading, caller, mayDiscard));
    }

    private <T> T read(Upload upload, ImportChoices given, Caller caller, Use<T> use) throws Exception {
        Upload.Reading reading = upload.newReading();
        try (Shares.Permit _ = readings.acquire(caller.owner())) {
            ImportChoices declared = given.withDeclared(upload.declaredCharset());
            ImportGuess guess = ImportGuess.of(upload.content(), upload.name(), declared, reading);
            if (guess.format() == Format.OTHER) {
                return readWithGdal(upload, given, given.values().get(ImportOption.LAYER), reading, caller, use);
            }
            if (Set.of(Format.OSM_PBF, Format.OSM_XML, Format.GTFS).contains(guess.format())) {
                reading.disableFeatureSizeLimit();
            }
            return use.of(List.of(new Part(upload.name(), given, guess, null)), upload, reading, caller);
        } catch (IOException e) {
            throw new HttpStatusException(422, upload.explain(e));
        } catch (IllegalArgumentException e) {
            throw new HttpStatusException(400, String.valueOf(e.getMessage()));
        } finally {
            reading.end();
        }
    }

    /** Converts each layer to GeoJSON, which is then guessed and read within the same limits as any upload. */
    private <T> T readWithGdal(
            Upload upload,
            ImportChoices given,
            @Nullable String layer,
            Upload.Reading reading,
            Caller caller,
            Use<T> use)
            throws Exception {
        OtherFormat other = OtherFormat.of(upload.content()).orElse(null);
        if (other != null && other.importer() != OtherFormat.Importer.IMPORT) {
            throw new HttpStatusException(415, "The file " + other.problem() + ".");
        }
        Path directory = TemporaryFiles.createDirectory("upload");
        try {
            List<Converted> layers = new UntrustedGisFile(directory, Upload.MAX_BYTES, reading::requireCurrent)
                    .convert(upload.content(), upload.name(), layer, environment, reading.gdalTimeout());
            if (layers.isEmpty()) {
                throw new HttpStatusException(
                        415,
                        "The console reads CSV (.csv, .tsv, .txt), Excel (.xlsx), OpenStreetMap, GTFS, JSON arrays,"
                                + " GeoJSON in WGS 84 or UTM, Shapefiles, KML and GeoPackages. This file has another"
                                + " format or coordinate reference system. " + commandFor(upload));
            }
            try {
                List<Part> parts = new ArrayList<>();
                for (Converted each : layers) {
                    parts.add(guessLayer(each, given, reading));
                }
                return use.of(parts, upload, reading, caller);
            } catch (IOException e) {
                String message = String.valueOf(e.getMessage());
                for (Converted each : layers) {
                    message = message.replace(each.geoJson().toString(), "layer " + each.layer());
                }
                throw new IOException(message, e);
            }
        } catch (UntrustedGisFile.NoGdalException e) {
            throw new HttpStatusException(
                    415,
                    "This format needs GDAL, which is not installed where the console runs. Where GDAL is installed,"
                            + " run 'hereabouts " + importArguments(upload) + "'.");
        } catch (UntrustedGisFile.GisLimitException e) {
            throw new HttpStatusException(413, e.getMessage() + " " + commandFor(upload));
        } finally {
            Directories.delete(directory);
        }
    }

    private static Part guessLayer(Converted converted, ImportChoices given, Upload.Reading reading)
            throws IOException {
        // The name of a layer is no path, and has no extension.
        String name = converted.layer().replaceAll("[/\\\\.]", " ");
        // The primary keys of every table are 1, 2, 3 and so on, so layers would replace each other's entities.
        boolean needsPrefix = converted.hasIds() && !given.hasAny(ImportOption.ID_PREFIX, ImportOption.NUMBER_IDS);
        ImportChoices choices = needsPrefix ? given.with(ImportOption.ID_PREFIX, Names.nounOfFile(name) + "/") : given;
        ImportGuess guess = ImportGuess.of(converted.geoJson(), name, choices, reading);
        if (guess.format() != Format.GEOJSON) {
            throw new IOException(
                    "the layer cannot be read as features; remove any options that name the columns of a table");
        }
        return new Part(name, given, guess, converted);
    }

    /** Returns the advice to import a file with GDAL by the command. */
    private static String commandFor(Upload upload) {
        String arguments = importArguments(upload);
        return "Where GDAL is installed, run 'hereabouts " + arguments
                + "'. With Docker Compose, run 'docker compose run --rm cli " + arguments + "'.";
    }

    private static String importArguments(Upload upload) {
        String name = upload.name().matches("\\w[\\w.-]*") ? upload.name() : "FILE";
        return "world import " + name;
    }

    private static ImportChoices choices(JsonNode body) {
        if (!body.isObject()) {
            throw new HttpStatusException(400, "body: expected an object of options");
        }
        return Request.parsed("options", () -> {
            Map<ImportOption, String> values = new EnumMap<>(ImportOption.class);
            body.forEachEntry((key, value) -> {
                ImportOption option = ImportOption.of(key);
                if (!(option.isFlag() ? value.isBoolean() : value.isTextual())) {
                    throw new IllegalArgumentException(
                            key + ": expected a " + (option.isFlag() ? "boolean" : "string"));
                }
                values.put(option, value.asText());
            });
            return new ImportChoices(values);
        });
    }

    /**
     * Reads the file without importing it. A read error of a table is reported inside the preview instead of as an
     * HTTP error, because the user needs the preview's columns to choose other options.
     */
    private Preview preview(List<Part> parts, Upload upload, Upload.Reading reading, Caller caller)
            throws WorldUnavailableException, IOException {
        ImportGuess guess = parts.getFirst().guess();
        Converted converted = parts.getFirst().converted();
        String problem = problem(parts).orElse(null);
        List<ImportIds.Settled> settled = List.of();
        UploadedEntities read = UploadedEntities.NONE;
        try {
            if (problem == null) {
                settled = settle(parts, upload, visibleTo(caller, reading), reading);
                problem = problemOfIds(settled).orElse(null);
                read = entities(settled, visibleTo(caller, reading), reading);
            }
        } catch (IOException e) {
            if (guess.format() != Format.CSV && guess.format() != Format.XLSX) {
                throw e;
            }
            problem = upload.explain(e);
        }
        // Each layer has its own columns and guesses, so a preview of several layers lists none.
        boolean isSingle = parts.size() == 1;
        ImportChoices guessed =
                settled.isEmpty() ? guess.choices() : settled.getFirst().choices();
        Map<String, Object> options = new LinkedHashMap<>();
        (isSingle ? guessed : parts.getFirst().given())
                .values()
                .forEach((option, value) -> options.put(option.key(), option.isFlag() ? true : value));
        String format = guess.format().name().toLowerCase(Locale.ROOT).replace('_', '-');
        if (converted != null && isSingle) {
            options.put(ImportOption.LAYER.key(), converted.layer());
        }
        String notes = Stream.concat(guess.note().stream(), settled.stream().flatMap(each -> each.notes().stream()))
                .map(Upload::shorten)
                .collect(Collectors.joining(" "));
        return new Preview(
                converted == null ? format : "gdal",
                converted == null ? guess.sheets().all() : converted.layers(),
                isSingle ? guess.columns() : List.of(),
                options,
                guess.nameColumn().filter(_ -> isSingle).orElse(null),
                notes.isEmpty() ? null : notes,
                problem,
                outcome(read, caller),
                read.bbox(),
                read.sample());
    }

    private Outcome write(List<Part> parts, Upload upload, Upload.Reading reading, Caller caller, boolean mayDiscard)
            throws Exception {
        requireChosenLayer(parts, upload);
        Optional<String> problem = problem(parts);
        if (problem.isPresent()) {
            throw new HttpStatusException(422, problem.get());
        }
        List<ImportIds.Settled> settled = settle(parts, upload, visibleTo(caller, reading), reading);
        problem = problemOfIds(settled);
        if (problem.isPresent()) {
            throw new HttpStatusException(422, problem.get());
        }
        UploadedEntities read = entities(settled, visibleTo(caller, reading), reading);
        if (read.byId().isEmpty()) {
            throw new HttpStatusException(422, upload.name() + " has no valid entity. The preview shows the reasons.");
        }
        Outcome outcome = outcome(read, caller);
        if (!mayDiscard) {
            requireNoLoss(outcome);
        }
        if (!caller.may(Permission.READ_WORLD)) {
            // The stored places keep their ids, although the answer must not show that.
            StoredEntities stored = reading.untimed(world);
            read = entities(settle(parts, upload, stored, reading), stored, reading);
        }
        reading.beginWriting();
        changes.apply(new ChangeSet(read.byId(), Set.of()));
        return outcome;
    }

    /** Refuses to leave out the places of other layers, unless the caller has named a layer. */
    private static void requireChosenLayer(List<Part> parts, Upload upload) {
        Part first = parts.getFirst();
        Converted converted = first.converted();
        List<String> layers = converted == null ? first.guess().sheets().candidates() : converted.layers();
        if (layers.size() > parts.size() && !first.given().hasAny(ImportOption.LAYER)) {
            throw new HttpStatusException(
                    422,
                    Upload.shorten(upload.name() + " has several sheets or layers; choose one with the option 'layer': "
                            + String.join(", ", layers)));
        }
    }

    private static Optional<String> problem(List<Part> parts) {
        return parts.stream()
                .flatMap(part -> part.guess().problem().stream())
                .findFirst()
                .map(Upload::shorten);
    }

    private static Optional<String> problemOfIds(List<ImportIds.Settled> parts) {
        return parts.stream()
                .flatMap(part -> part.problem().stream())
                .findFirst()
                .map(Upload::shorten);
    }

    /** Returns the entities from which an answer may be derived. Kept ids and categories reveal stored entities. */
    private StoredEntities visibleTo(Caller caller, Upload.Reading reading) {
        return caller.may(Permission.READ_WORLD) ? reading.untimed(world) : StoredEntities.NONE;
    }

    private static List<ImportIds.Settled> settle(
            List<Part> parts, Upload upload, StoredEntities stored, Upload.Reading reading)
            throws IOException, WorldUnavailableException {
        return ImportIds.settle(
                parts.stream().map(part -> part.input(upload.name())).toList(), stored, reading);
    }

    private UploadedEntities entities(List<ImportIds.Settled> parts, StoredEntities stored, Upload.Reading reading)
            throws IOException, WorldUnavailableException {
        var files = parts.stream().map(ImportIds.Settled::file).toList();
        return UploadedEntities.read(files, reading, maxEntityBytes)
                .withStoredSpellings(
                        stored,
                        files.stream()
                                .flatMap(file -> file.idPrefixes().stream())
                                .toList());
    }

    /** Refuses an import that needs a confirmation. For a caller who may not read the world model, each import does. */
    private static void requireNoLoss(Outcome outcome) {
        Long others = outcome.ofOtherCategory();
        List<ImportEffect.Replacement> replacements = outcome.replacements();
        if (others == null || replacements == null) {
            throw new HttpStatusException(
                    ErrorCode.DISCARDS_DATA,
                    "Without the permission read-world, you cannot see which entities the import replaces."
                            + " Confirm it with discard=true.");
        }
        if (others > 0) {
            throw new HttpStatusException(
                    ErrorCode.DISCARDS_DATA,
                    Upload.shorten("The import would replace " + others + (others == 1 ? " entity" : " entities")
                                    + " of another category, such as "
                                    + replacements.getFirst().describe())
                            + ". Choose another id-prefix, or confirm with discard=true.");
        }
    }

    private Outcome outcome(UploadedEntities read, Caller caller) throws WorldUnavailableException {
        ImportSummary summary = read.summary();
        Optional<ImportEffect> effect =
                caller.may(Permission.READ_WORLD) ? Optional.of(read.effectOn(world)) : Optional.empty();
        return new Outcome(
                read.byId().size(),
                effect.map(ImportEffect::added).orElse(null),
                effect.map(known -> known.changed() + known.unchanged()).orElse(null),
                effect.map(ImportEffect::changed).orElse(null),
                effect.map(ImportEffect::unchanged).orElse(null),
                effect.map(ImportEffect::ofOtherCategory).orElse(null),
                effect.map(ImportEffect::replacements).orElse(null),
                summary.duplicates(),
                summary.repaired(),
                summary.skipped(),
                summary.bad(),
                read.rejections(),
                summary.byCategory().entrySet().stream()
                        .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
                        .limit(MAX_CATEGORIES)
                        .map(each -> new Count(each.getKey(), each.getValue()))
                        .toList());
    }

    @Override
    public void close() {
        uploads.close();
    }
}
