/** Tells Avro to trust the generated records. */
@NullMarked
package io.hereabouts.schemas.trust;

import org.jspecify.annotations.NullMarked;
