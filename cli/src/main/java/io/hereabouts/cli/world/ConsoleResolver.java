package io.hereabouts.cli.world;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.hereabouts.cli.common.FailedException;
import io.hereabouts.cli.common.InputException;
import io.hereabouts.cli.console.ConsoleClient;
import io.hereabouts.cli.edges.EdgeOptions;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.schemas.geometry.GeometryCodec;
import io.hereabouts.schemas.json.JsonMappers;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.feed.EntitiesTopic;
import io.hereabouts.world.memory.InMemoryWorld;
import java.io.PrintWriter;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.apache.kafka.common.KafkaException;

/**
 * Lets a running console resolve a descriptor, because the console already has the world model in memory. The request
 * names the Kafka topic of the world model and its last version. A console of another system, or one that lags behind
 * an import, therefore refuses to answer. No refusal is final, because the console has limits of its own.
 *
 * @param isLoginTyped whether the command line has credentials, as opposed to the environment
 * @param notes receives the reason why a console has not been of use
 */
record ConsoleResolver(ConsoleClient console, boolean isLoginTyped, PrintWriter notes) {

    /** Returns the console's whole result, or empty if the caller has to load the world model. */
    Optional<ResolutionReport> resolve(NeighborhoodDescriptor descriptor, String text, EntitiesTopic topic)
            throws InputException, InvalidSettingsException, InterruptedException {
        HttpResponse<String> response;
        try {
            String path = "/api/resolve?properties=true&world=" + topic.id() + ":" + topic.lastVersion();
            response = console.attempt(path, text, isLoginTyped);
        } catch (FailedException | KafkaException e) {
            return notUsableIfNamed(String.valueOf(e.getMessage()));
        }
        int status = response.statusCode();
        JsonNode answer = json(response.body());
        if (status == 200 && answer.has("movingReferences")) {
            return report(descriptor, answer);
        }
        if (!answer.has("code") || !answer.has("error")) {
            return notUsableIfNamed(response.uri().toString().replaceFirst("\\?.*", "") + " answers with status "
                    + status + ", but the response is not from a Hereabouts console of this release");
        }
        String reason = EdgeOptions.advised(
                new HttpStatusException(status, answer.path("error").asText()));
        // If the descriptor is at fault, the caller is about to report the same error.
        return status == 422 ? notUsableIfNamed(reason) : notUsable(reason);
    }

    private static JsonNode json(String body) {
        try {
            return JsonMappers.PLAIN.readTree(body);
        } catch (JsonProcessingException e) {
            return MissingNode.getInstance();
        }
    }

    private Optional<ResolutionReport> report(NeighborhoodDescriptor descriptor, JsonNode answer) {
        List<List<EntityId>> stages = new ArrayList<>();
        ChangeSet.Builder all = ChangeSet.builder();
        for (JsonNode stage : answer.path("stages")) {
            List<PhysicalEntity> entities = stage.path("features")
                    .valueStream()
                    .map(ConsoleResolver::entity)
                    .toList();
            if (entities.size() != stage.path("count").asInt()) {
                return notUsable("its response lacks entities, because the result is large or has just changed");
            }
            entities.forEach(all::upsert);
            stages.add(entities.stream().map(PhysicalEntity::id).toList());
        }
        InMemoryWorld entities = new InMemoryWorld(ResolutionLimits.DEFAULT);
        entities.apply(all.build());
        return Optional.of(new ResolutionReport(
                answer.path("worldVersion").asLong(),
                stages,
                descriptor.select().stream()
                        .flatMap(stage -> stages.get(stage).stream())
                        .distinct()
                        .sorted()
                        .toList(),
                answer.path("movingReferences").asInt(),
                answer.path("warnings").valueStream().map(JsonNode::asText).toList(),
                entities));
    }

    private static PhysicalEntity entity(JsonNode feature) {
        return new PhysicalEntity(
                EntityId.of(feature.path("id").asText()),
                feature.hasNonNull("geometry")
                        ? GeometryCodec.readGeoJson(feature.path("geometry"))
                        : PhysicalEntity.NO_GEOMETRY,
                feature.path("categories")
                        .valueStream()
                        .map(path -> Category.of(path.asText()))
                        .collect(Collectors.toCollection(TreeSet::new)),
                new EntityProperties(feature.path("properties")
                        .propertyStream()
                        .collect(Collectors.toMap(
                                Map.Entry::getKey, each -> each.getValue().asText()))));
    }

    private Optional<ResolutionReport> notUsableIfNamed(String reason) throws InvalidSettingsException {
        return console.isNamed() ? notUsable(reason) : Optional.empty();
    }

    private Optional<ResolutionReport> notUsable(String reason) {
        notes.println("note: loading the world model, because the console cannot answer: " + reason);
        return Optional.empty();
    }
}
