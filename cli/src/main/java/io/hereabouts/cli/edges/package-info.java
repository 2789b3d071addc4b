/**
 * The commands that ask the edges over HTTP: {@code edges}, {@code clients}, {@code devices} and {@code explain}. Start
 * reading at {@code EdgeQuery}.
 */
@NullMarked
package io.hereabouts.cli.edges;

import org.jspecify.annotations.NullMarked;
