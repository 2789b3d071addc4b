/** Text as files and options have it: templates with variables, and decimal numbers. */
@NullMarked
package io.hereabouts.model.text;

import org.jspecify.annotations.NullMarked;
