package io.hereabouts.field.group;

import io.hereabouts.field.overlay.transport.OverlayTransport;
import io.hereabouts.runtime.settings.StackSettings;

/** The settings of the overlay, which links this edge to the other field edges of its group. */
public record GroupConfig(StackSettings.OverlayProtocol protocol, OverlayTransport.Options transport) {}
