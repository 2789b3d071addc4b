/**
 * The versions of the document of rules in the Kafka topic {@code rules}. Start reading at {@code RulesLog}, which
 * decides which records are versions. {@code RulesStore} writes them, {@code RulesFollower} supplies them to an edge or
 * a tracker, and {@code RulesMonitor} finds out which version each process uses.
 */
@NullMarked
package io.hereabouts.rules.store;

import org.jspecify.annotations.NullMarked;
