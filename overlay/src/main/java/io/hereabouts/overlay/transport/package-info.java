/** Discovery by UDP, links by TCP with mutual TLS, and the credentials of a group. */
@NullMarked
package io.hereabouts.overlay.transport;

import org.jspecify.annotations.NullMarked;
