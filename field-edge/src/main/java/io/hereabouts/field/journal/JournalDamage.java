package io.hereabouts.field.journal;

/**
 * A damaged journal that the edge has replaced and kept for inspection.
 *
 * @param copy the absolute path of the directory with the damaged files
 * @param report a description of the damage and of how much was recovered
 */
public record JournalDamage(String copy, String report) {}
