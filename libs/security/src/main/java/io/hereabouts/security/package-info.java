/**
 * Authenticates MQTT clients and HTTP callers by the security file, and gives them their grants. Start reading at
 * {@link io.hereabouts.security.AccessControl}.
 */
@NullMarked
package io.hereabouts.security;

import org.jspecify.annotations.NullMarked;
