/** What the sources share that write directly to Kafka. Each kind of source has a package below this one. */
@NullMarked
package io.hereabouts.connectors.source;

import org.jspecify.annotations.NullMarked;
