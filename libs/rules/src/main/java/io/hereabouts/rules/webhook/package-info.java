/**
 * Webhooks as rules, and what the console and {@code doctor} exchange about them with the trackers, which send the
 * requests. Start reading at {@code WebhookRule}.
 */
@NullMarked
package io.hereabouts.rules.webhook;

import org.jspecify.annotations.NullMarked;
