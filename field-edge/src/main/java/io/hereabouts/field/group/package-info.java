/**
 * A field edge as a member of its group. Start with {@link io.hereabouts.field.group.GroupMember}, which runs an
 * overlay protocol on the journal. {@link io.hereabouts.field.group.Roaming} moves sessions between the edges.
 */
@NullMarked
package io.hereabouts.field.group;

import org.jspecify.annotations.NullMarked;
