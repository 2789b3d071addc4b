/** Text with variables, as mappings and security files have it. */
@NullMarked
package io.hereabouts.model.text;

import org.jspecify.annotations.NullMarked;
