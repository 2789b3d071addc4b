package io.hereabouts.bridge.subscription;

import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import java.util.ArrayList;
import java.util.List;

/** Notes in words what subscriptions want to be done; rows are stored when the test says so. */
final class EffectsLog implements Subscriptions.Effects {

    final List<String> log = new ArrayList<>();
    private final List<Runnable> rowsUnderway = new ArrayList<>();

    @Override
    public void requestInterest(Interest interest, String descriptor, long requestId) {
        log.add("request " + requestId + " " + name(interest.neighborhood()) + " " + interest.topicFilter());
    }

    @Override
    public void withdrawInterest(Interest interest) {
        log.add("withdraw " + name(interest.neighborhood()) + " " + interest.topicFilter());
    }

    @Override
    public void storeRow(Subscription subscription, Runnable stored) {
        log.add("row " + subscription.client() + " " + subscription.name().orElse("") + " "
                + name(subscription.neighborhood()));
        rowsUnderway.add(stored);
    }

    @Override
    public void dropRow(Subscription.Key key) {
        log.add("no row " + key.client() + " " + key.name().orElse(""));
    }

    /** All rows on their way are stored. */
    void rowsStored() {
        List<Runnable> underway = List.copyOf(rowsUnderway);
        rowsUnderway.clear();
        underway.forEach(Runnable::run);
    }

    private static String name(NeighborhoodId id) {
        return id.isEverywhere() ? "*" : id.value().substring(0, 1);
    }
}
