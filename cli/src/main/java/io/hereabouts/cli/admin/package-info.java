/** Commands for operators: diagnosis, Kafka topics, passwords. */
@NullMarked
package io.hereabouts.cli.admin;

import org.jspecify.annotations.NullMarked;
