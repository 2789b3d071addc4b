package io.hereabouts.connectors.source.feed;

import io.hereabouts.cluster.publish.PublicationSink.SinkFailedException;
import io.hereabouts.connectors.Connector;
import io.hereabouts.connectors.ConnectorConfig;
import io.hereabouts.connectors.ConnectorException;
import io.hereabouts.connectors.replay.RowMapping;
import io.hereabouts.rules.store.RulesFollower;
import io.hereabouts.runtime.fetch.HttpResource;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The configuration of a source that polls an HTTP feed; see {@code docs/guides/feeds.md}.
 *
 * @param id the name under which the source stores its items. A source removes the stored items that its feed does not
 *     list, so two feeds must not share a name.
 * @param mapping from {@link RowMapping#parseForFeed}; null to use the ready rule that fits the feed
 * @param every the least time between two polls
 * @param out receives the lines for the user: the ready rule that fits, and the counts of each poll
 */
public record FeedSourceConfig(
        String id, HttpResource feed, @Nullable RowMapping mapping, Duration every, Consumer<String> out)
        implements ConnectorConfig {

    @Override
    public String kind() {
        return "source";
    }

    @Override
    public Connector launch(StackSettings settings, TopicCatalogue topics, MeterRegistry metrics)
            throws InvalidSettingsException {
        RulesFollower rules = new RulesFollower(
                Settings.kafka(settings),
                "hereabouts-source-rules",
                topics,
                Settings.descriptorLimits(settings),
                outcome -> {});
        try {
            FeedEntityCheck entityCheck = new FeedEntityCheck(Settings.kafka(settings), topics);
            return FeedSource.launch(this, new FeedWriter(id, settings, topics), rules, entityCheck, metrics);
        } catch (InvalidSettingsException | RuntimeException e) {
            rules.close();
            throw e;
        }
    }

    /**
     * Removes all items that the source with this id has published, without polling the feed, and blocks until Kafka
     * has acknowledged that. The call can be repeated after a failure.
     *
     * @throws ConnectorException if Kafka fails, or if the source has no items
     */
    public void removeItems(StackSettings settings, TopicCatalogue topics)
            throws ConnectorException, InvalidSettingsException, InterruptedException {
        try (FeedWriter writer = new FeedWriter(id, settings, topics)) {
            int removed = writer.removeAll(mapping == null ? ReadyMappings.any() : mapping, System.currentTimeMillis());
            if (removed == 0) {
                throw new ConnectorException(
                        "the source " + id + " has no items; give the URL, and any --id, with which it has run");
            }
            out.accept("removed " + removed + " items of the source " + id);
        } catch (SinkFailedException e) {
            throw new ConnectorException(e.getMessage() + "; run the command again");
        }
    }
}
