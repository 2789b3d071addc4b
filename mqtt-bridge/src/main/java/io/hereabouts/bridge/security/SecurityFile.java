package io.hereabouts.bridge.security;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.dataformat.yaml.YAMLFactory;
import io.hereabouts.bridge.security.Policy.User;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.neighborhood.InvalidDescriptorException;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.text.Template;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/** Reads the security file: YAML, so JSON too. All errors are reported together. Immutable. */
final class SecurityFile {

    /** The security file is invalid and is not used. */
    static final class BadSecurityFileException extends Exception {
        private static final long serialVersionUID = 1L;

        BadSecurityFileException(String message) {
            super(message, null, false, false);
        }
    }

    private static final ObjectMapper YAML = new ObjectMapper(YAMLFactory.builder()
            .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
            .build());

    private final DescriptorParser descriptors;
    private final TokenFile tokens;

    SecurityFile(DescriptorParser descriptors, TokenFile tokens) {
        this.descriptors = descriptors;
        this.tokens = tokens;
    }

    /** @throws BadSecurityFileException with a line for each thing that is wrong */
    Policy parse(String text) throws BadSecurityFileException {
        JsonNode root;
        try {
            root = YAML.readTree(text);
        } catch (JsonProcessingException e) {
            throw new BadSecurityFileException(
                    e.getOriginalMessage().lines().findFirst().orElse("no YAML")
                            + (e.getLocation() == null
                                    ? ""
                                    : ", line " + e.getLocation().getLineNr()));
        }
        List<String> problems = new ArrayList<>();
        if (!root.isObject()) {
            throw new BadSecurityFileException("expected a mapping with 'users' and 'roles'");
        }
        Policy policy = policy(Yaml.of(root, problems));
        if (!problems.isEmpty()) {
            throw new BadSecurityFileException(String.join("; ", problems));
        }
        return policy;
    }

    private Policy policy(Yaml file) {
        Map<String, NeighborhoodDescriptor> named = new LinkedHashMap<>();
        file.mappings("neighborhoods").forEach((name, written) -> {
            try {
                named.put(name, descriptors.parse(written.json()));
            } catch (InvalidDescriptorException e) {
                written.problem("", String.valueOf(e.getMessage()));
            }
        });
        Map<String, Role> roles = new LinkedHashMap<>();

        file.mappings("roles").forEach((name, written) -> roles.put(name, role(written, named)));
        Map<String, User> users = new LinkedHashMap<>();
        file.mappings("users").forEach((name, written) -> users.put(name, user(written, roles.keySet())));
        Optional<Set<String>> certificates =
                file.mapping("certificates").map(written -> onlyRoles(written, roles.keySet()));
        Optional<Set<String>> anonymous = file.mapping("anonymous").map(written -> onlyRoles(written, roles.keySet()));
        String takeover = file.text("takeover").orElse("same-user");
        if (!takeover.equals("same-user") && !takeover.equals("anyone")) {
            file.problem("takeover", "is '" + takeover + "', expected same-user or anyone");
        }
        Optional<TokenRules> rules = file.mapping("jwt").flatMap(written -> tokens.read(written, roles.keySet()));
        file.done();
        return new Policy(users, certificates, anonymous, rules, takeover.equals("same-user"), roles);
    }

    private static User user(Yaml written, Set<String> roles) {
        Optional<PasswordHash> password =
                written.text("password").flatMap(text -> valid(written, "password", text, PasswordHash::parse));
        Optional<Location> location =
                written.text("location").flatMap(text -> valid(written, "location", text, GeofenceCodec::readLocation));
        return new User(password, onlyRoles(written, roles), location);
    }

    private static Set<String> onlyRoles(Yaml written, Set<String> known) {
        Set<String> roles = roles(written, known);
        written.done();
        return roles;
    }

    /** The roles that are listed. It is a problem if there is no list, or if the file does not define one of them. */
    static Set<String> roles(Yaml written, Set<String> known) {
        Set<String> roles = written.words("roles");
        if (!written.has("roles")) {
            written.problem("roles", "is missing");
        }
        roles.stream()
                .filter(name -> !known.contains(name))
                .forEach(name -> written.problem("roles", "has '" + name + "', which is no role of this file"));
        return roles;
    }

    private static Role role(Yaml written, Map<String, NeighborhoodDescriptor> named) {
        List<Role.PublishGrant> publish = new ArrayList<>();
        for (Yaml grant : written.list("publish")) {
            boolean anything = grant.is("about", "anything");
            Optional<Yaml> about = anything ? Optional.empty() : grant.mapping("about");
            List<EntityPattern.Form> ids = new ArrayList<>();
            List<Category> categories = new ArrayList<>();
            List<NeighborhoodDescriptor> neighborhoodsOf = new ArrayList<>();
            about.ifPresent(a -> {
                ids.addAll(all(a, "entities", EntityPattern.Form::parse));
                categories.addAll(all(a, "categories", Category::of));
                neighborhoodsOf.addAll(neighborhoodsOf(a, named));
                if (ids.isEmpty() && categories.isEmpty() && neighborhoodsOf.isEmpty()) {
                    a.problem("", "expected entities, categories or neighborhoods, or the word 'anything'");
                }
                a.done();
            });

            publish.add(new Role.PublishGrant(topics(grant), anything, ids, categories, neighborhoodsOf));
            grant.done();
        }
        List<Role.SubscribeGrant> subscribe = new ArrayList<>();
        for (Yaml grant : written.list("subscribe")) {
            Optional<Yaml> within = grant.mapping("within");
            List<NeighborhoodDescriptor> neighborhoodsOf = new ArrayList<>();
            List<Category> categories = new ArrayList<>();
            within.ifPresent(w -> {
                neighborhoodsOf.addAll(neighborhoodsOf(w, named));
                categories.addAll(all(w, "categories", Category::of));
                if (neighborhoodsOf.isEmpty() && categories.isEmpty()) {
                    w.problem("", "expected neighborhoods or categories");
                }
                w.done();
            });
            subscribe.add(new Role.SubscribeGrant(
                    topics(grant),
                    !grant.has("within"),
                    neighborhoodsOf.stream().map(NeighborhoodDescriptor::id).toList(),
                    categories,
                    grant.flag("geofences")));
            grant.done();
        }
        boolean relays = written.flag("relays");
        written.done();
        return new Role(publish, subscribe, relays);
    }

    private static List<Template> topics(Yaml grant) {
        if (!grant.has("topics")) {
            grant.problem("topics", "is missing");
        }
        return all(grant, "topics", text -> {
            Template template = GrantVariables.parse(text);
            if (text.startsWith("$share/")) {
                throw new IllegalArgumentException(
                        "begins with $share: a topic filter goes for shared subscriptions as it is");
            }
            // any value that may be filled in is as good as this one
            io.hereabouts.model.topic.TopicFilter.parse(
                    GrantVariables.fill(template, new Identity("x", Optional.of("x")))
                            .orElse(""));
            return template;
        });
    }

    private static List<NeighborhoodDescriptor> neighborhoodsOf(Yaml at, Map<String, NeighborhoodDescriptor> named) {
        return all(at, "neighborhoods", name -> {
            NeighborhoodDescriptor found = named.get(name);
            if (found == null) {
                throw new IllegalArgumentException("'" + name + "' is not among the neighborhoods of this file");
            }
            return found;
        });
    }

    private static <T> List<T> all(Yaml at, String key, Function<String, T> parse) {
        List<T> all = new ArrayList<>();
        at.texts(key).forEach(text -> valid(at, key, text, parse).ifPresent(all::add));
        return all;
    }

    private static <T> Optional<T> valid(Yaml at, String key, String text, Function<String, T> parse) {
        try {
            return Optional.of(parse.apply(text));
        } catch (IllegalArgumentException e) {
            at.problem(key, String.valueOf(e.getMessage()));
            return Optional.empty();
        }
    }
}
