/** The JSON mappers of all modules. Start reading at {@code JsonMappers}. */
@NullMarked
package io.hereabouts.schemas.json;

import org.jspecify.annotations.NullMarked;
