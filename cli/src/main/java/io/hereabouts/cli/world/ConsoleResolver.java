package io.hereabouts.cli.world;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.cli.common.FailedException;
import io.hereabouts.cli.common.InputException;
import io.hereabouts.cli.console.ConsoleClient;
import io.hereabouts.cli.edges.EdgeOptions;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.runtime.http.ErrorCode;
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
 * an import, therefore refuses to answer.
 *
 * @param notes receives the reason why a running console has not been of use
 */
record ConsoleResolver(ConsoleClient console, PrintWriter notes) {

    /** Thrown if the console has the right world model, and the descriptor cannot be resolved in it. */
    static final class RefusedException extends Exception {
        private static final long serialVersionUID = 1L;

        RefusedException(String message) {
            super(message);
        }
    }

    /**
     * Returns the console's whole result, or empty if the caller has to load the world model.
     *
     * @param text the descriptor as the user has written it, so that an error names the user's stages
     */
    Optional<ResolutionReport> resolve(NeighborhoodDescriptor descriptor, String text, EntitiesTopic topic)
            throws RefusedException, InputException, InvalidSettingsException, InterruptedException {
        int status;
        JsonNode answer;
        try {
            String path = "/api/resolve?properties=true&world=" + topic.id() + ":" + topic.lastVersion();
            HttpResponse<String> response = console.exchange("POST", path, text, Map.of());
            status = response.statusCode();
            answer = JsonMappers.PLAIN.readTree(response.body());
        } catch (FailedException | JsonProcessingException | KafkaException e) {
            // No console runs at this address. If Kafka has failed, loading the world model reports that.
            return Optional.empty();
        }
        if (status == 200 && answer.has("movingReferences")) {
            return report(descriptor, answer);
        }
        if (status == 422 && answer.path("code").asText().equals(ErrorCode.UNRESOLVABLE.toString())) {
            throw new RefusedException(answer.path("error").asText());
        }
        return answer.has("code") && answer.has("error")
                ? notUsable(EdgeOptions.advised(
                        new HttpStatusException(status, answer.path("error").asText())))
                : Optional.empty();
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
                return notUsable("the result is too large for one response");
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

    private Optional<ResolutionReport> notUsable(String reason) {
        notes.println("note: loading the world model, because the console cannot answer: " + reason);
        return Optional.empty();
    }
}
