/**
 * The command {@code topics}, which creates, checks and expands the Kafka topics. Start reading at
 * {@code TopicsCommand}.
 */
@NullMarked
package io.hereabouts.cli.topics;

import org.jspecify.annotations.NullMarked;
