/** Fetches files and feeds by HTTP, within limits, and without revealing the keys that the server asks for. */
@NullMarked
package io.hereabouts.runtime.fetch;

import org.jspecify.annotations.NullMarked;
