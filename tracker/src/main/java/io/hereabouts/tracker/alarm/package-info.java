/** Raises and clears alarms on the content of messages. Start reading at {@code EntityAlarms}. */
@NullMarked
package io.hereabouts.tracker.alarm;

import org.jspecify.annotations.NullMarked;
