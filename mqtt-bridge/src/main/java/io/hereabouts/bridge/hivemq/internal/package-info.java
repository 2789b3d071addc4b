/** The only classes that use HiveMQ's internals. */
@NullMarked
package io.hereabouts.bridge.hivemq.internal;

import org.jspecify.annotations.NullMarked;
