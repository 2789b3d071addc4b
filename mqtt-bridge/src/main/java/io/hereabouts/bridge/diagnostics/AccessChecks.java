package io.hereabouts.bridge.diagnostics;

import io.hereabouts.bridge.runtime.ClientTable;
import io.hereabouts.bridge.security.Security;
import io.hereabouts.edgeapi.Disclosure;
import io.hereabouts.edgeapi.Step;
import io.hereabouts.edgeapi.Step.Check;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.model.topic.TopicName;
import io.hereabouts.schemas.avro.StoredAdmission;
import io.hereabouts.security.Acl;
import io.hereabouts.security.Admission;
import io.hereabouts.security.Permission;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The authorization checks of an explanation: tests a hypothetical publication against a client's ACL, and against
 * {@code edge.strict-entities}. Confined to the edge loop.
 */
public final class AccessChecks {

    private final Security security;
    private final ClientTable clients;

    public AccessChecks(Security security, ClientTable clients) {
        this.security = security;
        this.clients = clients;
    }

    /**
     * Checks whether the client may publish the message, and whether it may subscribe to its topic name. Returns only
     * the checks that fail, or whose result the caller may not see.
     */
    List<Step> objections(String client, Probe probe, Disclosure disclosure) {
        List<Step> steps = new ArrayList<>();
        EntityId entity = probe.entity();
        TopicName topic = probe.topic();
        if (entity != null && disclosure.world() && !security.isKnown(entity)) {
            steps.add(Step.of(
                    Check.KNOWN_ENTITY,
                    false,
                    "the world model has no entity " + entity + ", and with edge.strict-entities the edge refuses"
                            + " messages about it"));
        }
        StoredAdmission admission = clients.of(client).admission();
        if (topic == null || admission == null) {
            return steps;
        }
        security.access()
                .flatMap(access -> access.aclOfRoles(Admission.of(client, admission)))
                .ifPresent(acl -> {
                    asPublisher(client, acl, topic.value(), Optional.ofNullable(entity), disclosure)
                            .ifPresent(steps::add);
                    if (!acl.hasSubscribeGrantOn(TopicFilter.parse(topic.value()), false)) {
                        steps.add(Step.of(
                                Check.SUBSCRIBE_ACL,
                                false,
                                "the client's ACL does not allow subscribing to " + topic
                                        + "; a role of its user needs a grant for that in the security file"));
                    }
                });
        return steps;
    }

    private Optional<Step> asPublisher(
            String client, Acl acl, String topic, Optional<EntityId> entity, Disclosure disclosure) {
        String refusal = "the ACL of the publisher " + client + " does not allow publishing to " + topic;
        if (!acl.hasPublishGrantOn(topic)) {
            return Optional.of(Step.of(Check.PUBLISH_ACL, false, refusal));
        }
        // The result is withheld because it would disclose the world model: a grant can depend on the entity's
        // categories, and on the neighborhoods that contain the entity.
        if (entity.isPresent() && !disclosure.world()) {
            return Optional.of(
                    Step.withheld(Check.PUBLISH_ACL, "the publisher's ACL for an entity", Permission.READ_WORLD));
        }
        return security.mayPublish(Optional.of(acl), topic, entity)
                ? Optional.empty()
                : Optional.of(Step.of(
                        Check.PUBLISH_ACL,
                        false,
                        refusal + entity.map(id -> " about " + id).orElse(" without an entity")));
    }
}
