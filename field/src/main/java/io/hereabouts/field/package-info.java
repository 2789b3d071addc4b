/** The field edge: serves its clients from a journal, and reaches Kafka through an ordinary edge when it can. */
@NullMarked
package io.hereabouts.field;

import org.jspecify.annotations.NullMarked;
