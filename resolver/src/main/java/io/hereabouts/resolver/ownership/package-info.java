/** Which partitions of {@code interests} a resolver owns: epoch, lease, fencing and committed offsets. */
@NullMarked
package io.hereabouts.resolver.ownership;

import org.jspecify.annotations.NullMarked;
