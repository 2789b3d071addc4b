/**
 * The field edge: an edge that serves its MQTT clients from a journal on its own disk, and reaches Kafka through an
 * ordinary edge (its uplink) whenever it can.
 *
 * <p>Start with {@link io.hereabouts.field.FieldEdge}, which wires the other classes. {@code JournalStore} and
 * {@code FieldJournal} implement the journal, {@code Uplink} the connection to Kafka, and {@code GroupMember} the link
 * to other field edges. The design is in docs/design/field-edges.md.
 */
@NullMarked
package io.hereabouts.field;

import org.jspecify.annotations.NullMarked;
