/**
 * The command {@code doctor}, which diagnoses a running system. Start reading at {@code Doctor}.
 */
@NullMarked
package io.hereabouts.cli.doctor;

import org.jspecify.annotations.NullMarked;
