package io.hereabouts.bridge.config;

import java.nio.file.Path;
import java.time.Duration;

/**
 * Where the devices file is.
 *
 * @param reload how often it is checked for changes
 */
public record DevicesSettings(Path file, Duration reload) {}
