package io.hereabouts.bridge.session;

import io.hereabouts.bridge.runtime.ClientAttributes;
import io.hereabouts.bridge.runtime.Grants;
import io.hereabouts.model.entity.EntityScope;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.security.AccessControl;
import io.hereabouts.security.Acl;
import io.hereabouts.security.Admission;
import io.hereabouts.security.ConstraintFacts;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The grants of one session under the current security file. A session without an admission has no grants until its
 * client connects. The ACL is cached when the first message is sent. A session that goes offline gets a new instance,
 * which frees that cache. Confined to the edge loop.
 */
final class SessionGrants implements Grants {

    /** @param acl null for a user who has been removed */
    private record Cached(
            long version, Admission admission, @Nullable Acl acl, EntityScope readable) {}

    private final AccessControl access;
    private final String client;
    private final ClientAttributes attributes;
    private @Nullable Cached cached;

    SessionGrants(AccessControl access, String client, ClientAttributes attributes) {
        this.access = access;
        this.client = client;
        this.attributes = attributes;
    }

    private Optional<Admission> admission() {
        return Optional.ofNullable(attributes.admission()).map(stored -> Admission.of(client, stored));
    }

    @Override
    public boolean mayInspect(NeighborhoodId neighborhood) {
        return admission()
                .filter(known -> access.mayInspect(known, neighborhood))
                .isPresent();
    }

    @Override
    public boolean mayFollowReferences(NeighborhoodId neighborhood) {
        return admission()
                .filter(known -> access.mayFollowReferences(known, neighborhood))
                .isPresent();
    }

    @Override
    public boolean mayRead(String topic, ConstraintFacts selection) {
        long version = access.version();
        if (cached == null || cached.version != version) {
            cached = admission()
                    .map(known -> new Cached(
                            version, known, access.aclOfRoles(known).orElse(null), access.readableState(known)))
                    .orElse(null);
        }
        return cached != null
                && cached.acl != null
                && cached.acl.mayRead(topic, selection)
                && access.missingPermission(cached.admission, cached.readable, selection)
                        .isEmpty();
    }
}
