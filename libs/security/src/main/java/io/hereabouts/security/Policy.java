package io.hereabouts.security;

import com.google.common.collect.Sets;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityScope;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.TopicFilter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The contents of the security file. Immutable.
 *
 * @param users the entries under {@code users}, by name
 * @param certificateRoles the roles of clients whose certificate names none of the {@code users}; empty if such clients
 *     are refused
 * @param anonymousRoles the roles of clients without credentials; empty if such clients are refused
 * @param tokens the rules for JSON Web Tokens; empty if no tokens are accepted
 * @param sameUser whether a client id is reserved for its user while the session lasts
 * @param changed the logins that are refused, because a later, invalid version of the file has changed them
 */
record Policy(
        Map<String, User> users,
        List<PasswordFiles.Entry> passwordFiles,
        Optional<Set<String>> certificateRoles,
        Optional<Set<String>> anonymousRoles,
        Optional<TokenRules> tokens,
        boolean sameUser,
        Map<String, Role> roles,
        ChangedLogins changed) {

    /**
     * An entry under {@code users} in the security file.
     *
     * @param password empty for a user who logs in only with a certificate
     * @param location the fixed location of the user's clients, if any
     */
    record User(Optional<PasswordHash> password, Set<String> roles, Optional<Location> location) {
        User {
            roles = Set.copyOf(roles);
        }
    }

    Policy {
        users = Map.copyOf(users);
        passwordFiles = List.copyOf(passwordFiles);
        roles = Map.copyOf(roles);
    }

    Policy withFiles(List<PasswordFiles.Entry> passwords, Optional<TokenRules> keys) {
        return new Policy(users, passwords, certificateRoles, anonymousRoles, keys, sameUser, roles, changed);
    }

    Policy with(ChangedLogins logins) {
        return new Policy(users, passwordFiles, certificateRoles, anonymousRoles, tokens, sameUser, roles, logins);
    }

    /** Describes the problems of the password files and of {@code jwks-file}. */
    List<String> fileProblems() {
        return Stream.concat(
                        passwordFiles.stream().flatMap(file -> file.problem().stream()),
                        tokens.flatMap(TokenRules::file).flatMap(KeyFile::problem).stream())
                .toList();
    }

    /**
     * Returns the hash of a user's password, from {@code users} or else from a password file. A user who is in two
     * password files has no password, because either may be the one that was meant to be replaced.
     */
    Optional<PasswordHash> password(String name) {
        User user = users.get(name);
        if (user != null) {
            return user.password();
        }
        List<PasswordHash> hashes = passwordFiles.stream()
                .flatMap(file -> file.version().passwords().hashOf(name).stream())
                .toList();
        return hashes.size() == 1 ? Optional.of(hashes.getFirst()) : Optional.empty();
    }

    private Optional<Set<String>> rolesInPasswordFile(String name) {
        // A user who has moved from a file that is now empty to another file gets the roles of that other file.
        return rolesOfFiles(file -> file.version().passwords().has(name))
                .or(() -> rolesOfFiles(file -> file.version().users().has(name)));
    }

    /** A user who is in several files cannot log in, and its sessions keep the roles of all until that is corrected. */
    private Optional<Set<String>> rolesOfFiles(Predicate<PasswordFiles.Entry> hasUser) {
        return passwordFiles.stream()
                .filter(hasUser)
                .map(PasswordFiles.Entry::roles)
                .reduce(Sets::union);
    }

    /** Builds the ACL of a client with these roles. An undefined role grants nothing. */
    Acl acl(Identity identity, Set<String> names) {
        List<Acl.Publish> publishing = new ArrayList<>();
        List<Acl.Subscribe> subscribing = new ArrayList<>();
        boolean relays = names.stream().map(roles::get).anyMatch(role -> role != null && role.relays());
        names.stream().sorted().map(roles::get).forEach(role -> {
            if (role != null) {
                publishing.addAll(role.publishing(identity));
                subscribing.addAll(role.subscribing(identity));
            }
        });
        return new Acl(publishing, subscribing, identity.user().map(users::get).flatMap(User::location), relays);
    }

    /**
     * Returns the names of the current roles of an authenticated client, even if its password or token key has since
     * been replaced. Returns empty if the policy no longer has the user, or no longer allows that kind of login.
     */
    Optional<Set<String>> roleNames(Admission admission) {
        Optional<Set<String>> ofUser = admission.user().map(users::get).map(User::roles);
        return switch (admission.proof()) {
            case Admission.Anonymous _ -> anonymousRoles;
            case Admission.ByToken _ -> tokens.map(rules -> rules.roles(admission.roles()));
            case Admission.ByCertificate _ -> ofUser.or(() -> certificateRoles);
            case Admission.ByPassword _ -> ofUser.or(() -> admission.user().flatMap(this::rolesInPasswordFile));
        };
    }

    /** Returns whether a user name can be expected to log in with a role. A token can have any user name. */
    boolean mayHaveRole(String user, String role) {
        User listed = users.get(user);
        return isRoleOfTokens(role)
                || (listed != null
                        ? listed.roles().contains(role)
                        : Stream.concat(certificateRoles.stream(), rolesInPasswordFile(user).stream())
                                .anyMatch(names -> names.contains(role)));
    }

    /**
     * Returns whether a role is meant for tokens. A token can name any role, but a role that has client ids and listed
     * users is taken to be meant for those users, unless every token gets it.
     */
    boolean isRoleOfTokens(String name) {
        Role role = roles.get(name);
        if (tokens.isEmpty() || role == null) {
            return false;
        }
        return role.clientIds().isEmpty()
                || tokens.get().roles(Set.of()).contains(name)
                || Stream.concat(
                                users.values().stream().map(User::roles),
                                passwordFiles.stream().map(PasswordFiles.Entry::roles))
                        .noneMatch(names -> names.contains(name));
    }

    private Stream<Role> rolesOf(Admission admission) {
        return roleNames(admission).orElse(Set.of()).stream().flatMap(name -> Stream.ofNullable(roles.get(name)));
    }

    /** Returns whether a client may learn about a neighborhood; see {@link AccessControl#mayInspect}. */
    boolean mayInspect(Admission admission, NeighborhoodId neighborhood) {
        return has(admission, Permission.READ_WORLD) || names(admission, neighborhood);
    }

    boolean mayUseClientId(Admission admission) {
        return ClientIds.allow(this, rolesOf(admission).toList(), admission.identity());
    }

    RateLimit rateLimit(Admission admission) {
        return rolesOf(admission).map(Role::rateLimit).reduce(RateLimit.NONE, RateLimit::max);
    }

    boolean has(Admission admission, Permission permission) {
        return rolesOf(admission).anyMatch(role -> role.permissions().contains(permission));
    }

    /** Returns the entities whose latest state a client may read. */
    EntityScope readableState(Admission admission) {
        return Role.scope(rolesOf(admission).toList(), Permission.READ_STATE, admission.identity());
    }

    /** Returns whether one of the client's subscribe grants names the neighborhood. */
    boolean names(Admission admission, NeighborhoodId neighborhood) {
        return rolesOf(admission)
                .flatMap(role -> role.subscribe().stream())
                .anyMatch(grant -> grant.scopeOf(admission.identity()) instanceof SubscribeScope.Some some
                        && some.neighborhoods().contains(neighborhood));
    }

    /** Returns whether a client may use a share name with a topic filter; see {@link AccessControl#mayJoinGroup}. */
    boolean mayJoinGroup(Admission admission, String shareName, TopicFilter filter) {
        boolean isReserved = roles.values().stream()
                .flatMap(role -> role.subscribe().stream())
                .flatMap(grant -> grant.groups().stream())
                .anyMatch(group -> group.reserves(shareName));
        return !isReserved
                || rolesOf(admission)
                        .flatMap(role -> role.subscribe().stream())
                        .anyMatch(grant -> grant.allowsGroup(admission.identity(), shareName, filter));
    }

    boolean hasAny(Set<String> names) {
        return names.stream().anyMatch(roles::containsKey);
    }

    /** Returns whether any publish grant depends on the categories of entities. */
    boolean usesCategories() {
        return roles.values().stream()
                .flatMap(role -> role.publish().stream())
                .map(Role.PublishGrant::categories)
                .anyMatch((List<Category> categories) -> !categories.isEmpty());
    }

    /** Returns the neighborhoods that are named in publish grants. */
    Set<NeighborhoodDescriptor> neighborhoods() {
        return roles.values().stream()
                .flatMap(role -> role.publish().stream())
                .flatMap(grant -> grant.neighborhoods().stream())
                .collect(Collectors.toSet());
    }
}
