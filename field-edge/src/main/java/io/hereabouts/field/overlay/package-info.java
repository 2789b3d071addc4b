/**
 * The overlay, which links the field edges of a group. This package contains the types that its two protocols share,
 * and does no I/O. Start with {@link io.hereabouts.field.overlay.Protocol} and
 * {@link io.hereabouts.field.overlay.Entry}. The design is in docs/design/field-edges.md.
 */
@NullMarked
package io.hereabouts.field.overlay;

import org.jspecify.annotations.NullMarked;
