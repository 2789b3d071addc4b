/**
 * The tracker: a Kafka Streams application that keeps the latest state of each entity, and publishes events when
 * entities enter or leave geofences, fall silent, or raise alarms. {@link io.hereabouts.tracker.Tracker} starts it.
 * Start reading at {@code TrackerTopology}, {@code TrackProcessor} and {@code LiveTimeline.apply}.
 */
@NullMarked
package io.hereabouts.tracker;

import org.jspecify.annotations.NullMarked;
