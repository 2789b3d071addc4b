/**
 * The network of the overlay: discovery by UDP, links by TCP with mutual TLS, and the credentials of a group. Start
 * with {@link io.hereabouts.field.overlay.transport.OverlayTransport}.
 */
@NullMarked
package io.hereabouts.field.overlay.transport;

import org.jspecify.annotations.NullMarked;
