/** The process with the Kafka broker and the PostGIS server that all tests of one build share. */
@NullMarked
package io.hereabouts.testkit.services;

import org.jspecify.annotations.NullMarked;
