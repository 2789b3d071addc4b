/**
 * The tracker: a Kafka Streams application that keeps the latest state of each entity, and publishes events when
 * entities enter or leave geofences, fall silent, or raise alarms. {@link io.hereabouts.tracker.Tracker} starts it.
 * Start reading at {@code TrackerTopology} and {@code TrackProcessor}. The other classes have four jobs:
 *
 * <ul>
 *   <li>{@code EntityTrack} decides the events of one entity, without a clock or I/O. It consists of {@code Trip}s for
 *       the geofences, {@code SilenceTimers} and {@code EntityAlarms}.
 *   <li>{@code RuleResolver} combines the rules with the world model into {@code ResolvedRules}, and
 *       {@code PositionFeed} keeps their moving geofences up to date.
 *   <li>{@code HeartbeatClock} tells how far timers may advance.
 *   <li>{@code StreamsSupervisor} runs Kafka Streams, {@code EntityStore} stores the entities, and
 *       {@code EventForwarder} publishes the committed events.
 * </ul>
 */
@NullMarked
package io.hereabouts.tracker;

import org.jspecify.annotations.NullMarked;
