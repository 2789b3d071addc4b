/**
 * The rules for clients that cannot send user properties. Publish rules derive the entity and the location from a
 * message, and named subscriptions select a constraint by a topic prefix. Start reading at {@code DeviceRules}.
 */
@NullMarked
package io.hereabouts.rules.device;

import org.jspecify.annotations.NullMarked;
