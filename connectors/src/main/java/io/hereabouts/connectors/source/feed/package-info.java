/**
 * Polls an HTTP feed, and keeps the published items equal to the listed ones. Start reading at
 * {@link io.hereabouts.connectors.source.feed.FeedSource}.
 */
@NullMarked
package io.hereabouts.connectors.source.feed;

import org.jspecify.annotations.NullMarked;
