/** The endpoints that read and change the document of rules. Start reading at {@code RulesApi}. */
@NullMarked
package io.hereabouts.console.rules;

import org.jspecify.annotations.NullMarked;
