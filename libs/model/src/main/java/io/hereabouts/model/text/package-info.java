/**
 * Small independent parsers and formatters for the text in files, options and messages: templates with variables,
 * decimal numbers, times, distances, hashes and spelling suggestions. The most widely used are
 * {@link io.hereabouts.model.text.Template} and {@link io.hereabouts.model.text.Decimals}.
 */
@NullMarked
package io.hereabouts.model.text;

import org.jspecify.annotations.NullMarked;
