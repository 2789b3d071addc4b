/**
 * The process that runs the Kafka broker and the PostGIS server for all tests of a build:
 * {@link io.hereabouts.testkit.services.SharedServices}.
 */
@NullMarked
package io.hereabouts.testkit.services;

import org.jspecify.annotations.NullMarked;
