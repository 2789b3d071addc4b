/**
 * The HTTP server of every process, with the limits that protect it from slow or greedy clients. Start reading at
 * {@link io.hereabouts.runtime.http.HttpServer}.
 */
@NullMarked
package io.hereabouts.runtime.http;

import org.jspecify.annotations.NullMarked;
