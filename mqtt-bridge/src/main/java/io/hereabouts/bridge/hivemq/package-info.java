/** Interceptors that translate packets for the features, on HiveMQ's extension SDK. */
@NullMarked
package io.hereabouts.bridge.hivemq;

import org.jspecify.annotations.NullMarked;
