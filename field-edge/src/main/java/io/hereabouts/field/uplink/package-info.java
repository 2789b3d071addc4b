/**
 * The link from a field edge to Kafka, through an ordinary edge. Start with {@link io.hereabouts.field.uplink.Uplink},
 * which keeps one connection open. {@code Uploader} sends the backlog, and {@code Downloader} subscribes to the
 * {@code Demands} and stores what arrives. {@code Gateways} decides which edge of a group uploads what.
 */
@NullMarked
package io.hereabouts.field.uplink;

import org.jspecify.annotations.NullMarked;
