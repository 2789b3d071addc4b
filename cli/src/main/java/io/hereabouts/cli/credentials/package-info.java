/**
 * The commands that create passwords for clients, and certificates for a group of field edges. Start reading at
 * {@code PasswordCommand}.
 */
@NullMarked
package io.hereabouts.cli.credentials;

import org.jspecify.annotations.NullMarked;
