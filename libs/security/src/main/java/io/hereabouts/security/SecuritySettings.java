package io.hereabouts.security;

import java.nio.file.Path;
import java.time.Duration;

/**
 * The settings for the security file, which defines users and their ACLs.
 *
 * @param reload how often the file is checked for changes
 * @param userFromCertificate whether the common name of a client certificate counts as the client's user name
 */
public record SecuritySettings(Path file, Duration reload, boolean userFromCertificate) {}
