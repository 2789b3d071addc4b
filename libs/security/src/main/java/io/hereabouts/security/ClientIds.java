package io.hereabouts.security;

import io.hereabouts.model.entity.EntityPattern;
import io.hereabouts.schemas.mqtt.ConsoleClientIds;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Decides which client ids a user may connect with, by the key {@code client-ids} of its roles. A client id belongs to
 * the first user who has a session with it, so two users who may use the same id can lock each other out. A user whose
 * roles lack the key may use the ids that no role names. Stateless.
 */
final class ClientIds {

    /**
     * The random ids that an edge assigns, and those of the commands. Every user may use them and those of the console,
     * because nobody can predict one in order to take it first.
     */
    private static final Pattern RANDOM =
            Pattern.compile("(auto|hereabouts|hereabouts-replay)-\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}");

    private static final EntityPattern ANY = new EntityPattern("", /* prefix= */ true);

    /** The number of users of each password file that {@link #findOverlap} compares. A file can have a million. */
    private static final int COMPARED_PER_FILE = 1_000;

    /**
     * @param user describes the user in a message, and differs between users
     * @param isNamed false if the user has only those of the ids that no role names
     */
    private record Allowed(String user, EntityPattern ids, boolean isNamed) {}

    private ClientIds() {}

    /**
     * Parses an entry of {@code client-ids}, which has the same syntax as a pattern of entity ids.
     *
     * @throws IllegalArgumentException if the entry is invalid
     */
    static EntityPatternForm parse(String written) {
        EntityPatternForm form = EntityPatternForm.parse(written);
        if (form.template().variables().contains("clientid")) {
            throw new IllegalArgumentException("has ${clientid}, which would allow every id; use ${username}");
        }
        if (form.template().toString().contains("*")) {
            throw new IllegalArgumentException("has '" + written + "', expected '*' only at the end");
        }
        return form;
    }

    /**
     * Returns whether a user with these roles may use the client id. If the roles lack {@code client-ids}, this takes
     * time in proportion to the number of such entries in the policy.
     */
    static boolean allow(Policy policy, List<Role> roles, Identity identity) {
        List<EntityPatternForm> forms = formsOf(roles);
        return (forms.isEmpty() ? !isNamed(policy, identity) : matches(forms, identity))
                || RANDOM.matcher(identity.client()).matches()
                || ConsoleClientIds.matches(identity.client());
    }

    /** A role without the key does not lift the limit of another role, so adding a role cannot open more ids. */
    private static List<EntityPatternForm> formsOf(List<Role> roles) {
        return roles.stream().flatMap(role -> role.clientIds().stream()).toList();
    }

    private static boolean matches(List<EntityPatternForm> forms, Identity identity) {
        return EntityPatternForm.fill(forms, identity).stream().anyMatch(ids -> ids.matches(identity.client()));
    }

    /** Returns whether a role gives the client id to other users. */
    private static boolean isNamed(Policy policy, Identity identity) {
        return policy.roles().entrySet().stream()
                .anyMatch(role -> role.getValue().clientIds().stream()
                        .anyMatch(form -> names(policy, role.getKey(), form, identity)));
    }

    private static boolean names(Policy policy, String role, EntityPatternForm form, Identity identity) {
        String client = identity.client();
        if (form.template().variables().isEmpty()) {
            // The entry '*' allows every id, but names none.
            return !form.template().toString().isEmpty() && matches(List.of(form), identity);
        }
        Optional<String> owner = form.onlyValueFor(client);
        return owner.isPresent()
                && !owner.equals(identity.user())
                && matches(List.of(form), new Identity(client, owner))
                && policy.mayHaveRole(owner.get(), role);
    }

    /** Describes two users who may use the same client id; empty if there are none. */
    static Optional<String> findOverlap(Policy policy) {
        List<Allowed> all = allowedIds(policy);
        return findOverlap(all.stream().filter(Allowed::isNamed))
                .or(() -> findOverlap(all.stream().filter(each -> each.ids().equals(ANY))));
    }

    private static Optional<String> findOverlap(Stream<Allowed> compared) {
        List<Allowed> all = new ArrayList<>(compared.toList());
        // In this order, the patterns that a pattern covers follow it directly.
        all.sort(Comparator.comparing((Allowed each) -> each.ids().text())
                .thenComparing(each -> !each.ids().prefix())
                .thenComparing(Allowed::user));
        Allowed covering = null;
        for (Allowed next : all) {
            if (covering == null || !covering.ids().matches(next.ids().text())) {
                covering = next;
            } else if (!covering.user().equals(next.user())) {
                return Optional.of("%s and %s may both use the client id %s"
                        .formatted(
                                covering.user(),
                                next.user(),
                                Audit.quoted(next.ids().toString())));
            }
        }
        return Optional.empty();
    }

    private static List<Allowed> allowedIds(Policy policy) {
        List<Allowed> all = new ArrayList<>();
        policy.users().forEach((name, user) -> all.addAll(ofUser(policy, name, user.roles())));
        policy.passwordFiles()
                .forEach(file -> file.version()
                        .passwords()
                        .users()
                        .limit(COMPARED_PER_FILE)
                        .forEach(name -> all.addAll(ofUser(policy, name, file.roles()))));
        policy.anonymousRoles().ifPresent(roles -> all.addAll(ofUser(policy, "", roles)));
        // The file does not list the users of certificates and tokens, so two invented users stand for them.
        for (String number : List.of("1", "2")) {
            policy.certificateRoles()
                    .ifPresent(roles -> all.addAll(ofUser(policy, "<certificate " + number + ">", roles)));
            policy.tokens()
                    .ifPresent(tokens -> policy.roles().keySet().stream()
                            .filter(policy::isRoleOfTokens)
                            .forEach(role ->
                                    all.addAll(ofUser(policy, "<token " + number + ">", tokens.roles(Set.of(role))))));
        }
        return all;
    }

    /** @param name empty for anonymous clients */
    private static List<Allowed> ofUser(Policy policy, String name, Set<String> roleNames) {
        List<Role> roles = roleNames.stream()
                .flatMap(role -> Stream.ofNullable(policy.roles().get(role)))
                .toList();
        if (roles.stream()
                .allMatch(role -> role.publish().isEmpty() && role.subscribe().isEmpty())) {
            return List.of();
        }
        String user = name.isEmpty() ? "an anonymous client" : "user " + Audit.quoted(name);
        List<EntityPatternForm> forms = formsOf(roles);
        return forms.isEmpty()
                ? List.of(new Allowed(user, ANY, /* isNamed= */ false))
                : EntityPatternForm.fill(forms, new Identity("", Optional.of(name))).stream()
                        .map(ids -> new Allowed(user, ids, /* isNamed= */ true))
                        .toList();
    }
}
