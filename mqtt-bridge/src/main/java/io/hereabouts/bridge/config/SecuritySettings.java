package io.hereabouts.bridge.config;

import java.nio.file.Path;
import java.time.Duration;

/**
 * Where the security file is, and how it is used.
 *
 * @param reload how often the file is checked for changes
 * @param userFromCertificate whether the common name of a client certificate counts as its user name
 */
public record SecuritySettings(Path file, Duration reload, boolean userFromCertificate) {}
