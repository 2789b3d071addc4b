/**
 * The field edge: an edge that serves its MQTT clients from a journal on its own disk, and reaches Kafka through an
 * ordinary edge (its uplink) whenever it can.
 *
 * <p>Start with {@link io.hereabouts.field.FieldEdge}, which wires the packages {@code journal}, {@code uplink} and
 * {@code group}. The other classes here let the broker write to the journal and deliver from it, in place of Kafka. The
 * design is in docs/design/field-edges.md.
 */
@NullMarked
package io.hereabouts.field;

import org.jspecify.annotations.NullMarked;
