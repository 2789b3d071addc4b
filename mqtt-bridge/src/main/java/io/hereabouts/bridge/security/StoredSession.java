package io.hereabouts.bridge.security;

import io.hereabouts.bridge.subscription.HiddenTopics;
import io.hereabouts.model.topic.SubscribedFilter;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/**
 * What becomes of a session of an earlier run of the edge when an admitted client connects with its client id.
 *
 * <p>The session itself is marked with its user and ACL, by a topic filter {@link HiddenTopics#aclDigest} with
 * {@link Acl#digest}. The broker stores the marker before the CONNACK, so before anything that the client subscribes,
 * and removes it when the session ends. So even after a crash no session on disk has the marker of another user or ACL,
 * and a session whose marker was not stored in time ends. The claim in Kafka would not do as a marker: nothing waits
 * for Kafka, so it may still be about the session before.
 */
public enum StoredSession {
    RESUMES,
    ENDS,
    REFUSED;

    /**
     * Decides.
     *
     * @param filters all topic filters that the broker has stored for the session
     * @param claimedBy the user that the client id belonged to when the edge started, an empty name for all anonymous
     *     clients; empty: nobody knows, or anybody may take it
     * @param sameUserOnly whether a client id belongs to its user
     */
    public static StoredSession of(
            Collection<String> filters,
            Optional<String> claimedBy,
            Optional<String> user,
            Acl acl,
            boolean sameUserOnly) {
        List<String> digests =
                filters.stream().filter(HiddenTopics::isAclDigest).toList();
        if (digests.equals(List.of(HiddenTopics.aclDigest(acl.digest(user))))
                && filters.stream().allMatch(filter -> isGranted(filter, acl))) {
            return RESUMES;
        }
        boolean others =
                claimedBy.filter(owner -> !owner.equals(user.orElse(""))).isPresent();
        return others && sameUserOnly ? REFUSED : ENDS;
    }

    /**
     * Whether the ACL covers a topic filter of the session. It does, unless HiveMQ ran without the edge in the
     * meantime. Hidden topic filters need no check: the edge has a row for each, which it wrote when the subscription
     * was granted.
     */
    private static boolean isGranted(String filter, Acl acl) {
        return filter.startsWith(HiddenTopics.ROOT)
                || acl.maySubscribe(SubscribedFilter.parse(filter).topicFilter(), Optional.empty());
    }
}
