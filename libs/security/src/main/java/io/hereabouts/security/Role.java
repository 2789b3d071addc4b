package io.hereabouts.security;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityPattern;
import io.hereabouts.model.entity.EntityScope;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.text.Template;
import io.hereabouts.model.topic.TopicFilter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * A role as the security file defines it, before the variables in its grants are filled in for a client. Immutable.
 *
 * @param clientIds the client ids that users with this role may connect with; empty if the role names none
 * @param relays whether clients with this role may connect as field edges
 * @param readable the entities to which {@code read-state} and {@code read-history} are limited; empty for no limit
 */
record Role(
        List<PublishGrant> publish,
        List<SubscribeGrant> subscribe,
        List<EntityPatternForm> clientIds,
        boolean relays,
        Set<Permission> permissions,
        List<EntityPatternForm> readable,
        RateLimit rateLimit) {

    /**
     * An entry under {@code publish} in a role.
     *
     * @param anything whether the grant covers publications about any entity, and without one. If it is false and
     *     {@code ids}, {@code categories} and {@code neighborhoods} are empty, the grant covers only publications
     *     without an entity.
     */
    record PublishGrant(
            List<Template> topics,
            boolean anything,
            List<EntityPatternForm> ids,
            List<Category> categories,
            List<NeighborhoodDescriptor> neighborhoods) {

        private Optional<Acl.Publish> of(Identity identity) {
            List<TopicFilter> filters = filters(topics, identity);
            if (anything || (ids.isEmpty() && categories.isEmpty() && neighborhoods.isEmpty())) {
                return some(filters, anything ? new PublishScope.Anything() : new PublishScope.Nothing());
            }
            List<EntityPattern> patterns = EntityPatternForm.fill(ids, identity);
            // The grant is dropped if none of its ids could be filled in for this client, because an empty list of ids
            // would allow every entity.
            return !ids.isEmpty() && patterns.isEmpty()
                    ? Optional.empty()
                    : some(
                            filters,
                            new PublishScope.Entities(
                                    patterns,
                                    categories,
                                    neighborhoods.stream()
                                            .map(NeighborhoodDescriptor::id)
                                            .toList()));
        }

        private static Optional<Acl.Publish> some(List<TopicFilter> filters, PublishScope about) {
            return filters.isEmpty() ? Optional.empty() : Optional.of(new Acl.Publish(filters, about));
        }
    }

    /**
     * An entry under {@code subscribe} in a role.
     *
     * @param geofences whether subscriptions may have a geofence
     * @param personal the neighborhoods of {@code within} whose references have variables
     * @param groups the share names that the grant reserves
     */
    record SubscribeGrant(
            List<Template> topics,
            SubscribeScope within,
            List<NeighborhoodDescriptor> personal,
            boolean geofences,
            List<ReservedGroup> groups) {

        /**
         * Returns the scope with the client's own neighborhoods added. The unfilled neighborhoods stay in it, because
         * an empty list would allow every neighborhood.
         */
        SubscribeScope scopeOf(Identity identity) {
            if (personal.isEmpty() || !(within instanceof SubscribeScope.Some some)) {
                return within;
            }
            List<NeighborhoodId> ids = new ArrayList<>(some.neighborhoods());
            personal.forEach(each -> GrantVariables.fill(each, identity).ifPresent(own -> ids.add(own.id())));
            return new SubscribeScope.Some(ids, some.categories());
        }

        private Optional<Acl.Subscribe> of(Identity identity) {
            List<TopicFilter> filters = filters(topics, identity);
            return filters.isEmpty()
                    ? Optional.empty()
                    : Optional.of(new Acl.Subscribe(filters, scopeOf(identity), geofences));
        }

        boolean allowsGroup(Identity identity, String shareName, TopicFilter filter) {
            return groups.stream().anyMatch(group -> group.allows(identity, shareName))
                    && filters(topics, identity).stream().anyMatch(granted -> FilterCoverage.covers(granted, filter));
        }
    }

    Role {
        publish = List.copyOf(publish);
        subscribe = List.copyOf(subscribe);
        clientIds = List.copyOf(clientIds);
        permissions = Set.copyOf(permissions);
        readable = List.copyOf(readable);
    }

    /** Returns the entities for which some roles together give {@code read-state} or {@code read-history}. */
    static EntityScope scope(List<Role> roles, Permission permission, Identity identity) {
        List<EntityPattern> patterns = new ArrayList<>();
        for (Role role : roles) {
            if (role.permissions.contains(permission)) {
                if (role.readable.isEmpty()) {
                    return EntityScope.ALL;
                }
                patterns.addAll(EntityPatternForm.fill(role.readable, identity));
            }
        }
        return EntityScope.of(patterns);
    }

    List<Acl.Publish> publishing(Identity identity) {
        return publish.stream().flatMap(grant -> grant.of(identity).stream()).toList();
    }

    List<Acl.Subscribe> subscribing(Identity identity) {
        return subscribe.stream().flatMap(grant -> grant.of(identity).stream()).toList();
    }

    private static List<TopicFilter> filters(List<Template> templates, Identity identity) {
        List<TopicFilter> filters = new ArrayList<>();
        for (Template template : templates) {
            GrantVariables.fill(template, identity).ifPresent(text -> {
                try {
                    filters.add(TopicFilter.parse(text));
                } catch (IllegalArgumentException e) {
                    // A very long client id or user name makes the topic filter invalid, so it grants nothing.
                }
            });
        }
        return filters;
    }
}
