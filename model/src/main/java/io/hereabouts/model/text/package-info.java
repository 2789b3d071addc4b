/** Text as files and options have it: templates with variables, decimal numbers, and misspelled words. */
@NullMarked
package io.hereabouts.model.text;

import org.jspecify.annotations.NullMarked;
