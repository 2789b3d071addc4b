/**
 * Parses the manifest that lists the files of a world model, and chooses the reader for each file's format. Start
 * reading at {@link io.hereabouts.world.importing.manifest.WorldManifest}.
 */
@NullMarked
package io.hereabouts.world.importing.manifest;

import org.jspecify.annotations.NullMarked;
