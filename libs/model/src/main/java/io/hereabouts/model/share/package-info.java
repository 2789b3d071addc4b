/**
 * Chooses which member of a shared subscription group receives a publication, by
 * {@link io.hereabouts.model.share.Rendezvous} hashing.
 */
@NullMarked
package io.hereabouts.model.share;

import org.jspecify.annotations.NullMarked;
