/**
 * The overlay protocol MFT-PubSub (Amozarrain and Larrea, Wireless Networks 29, 2023), which routes publications along
 * a spanning tree that adapts to moving brokers. Start with {@link io.hereabouts.field.overlay.mft.Mft}.
 */
@NullMarked
package io.hereabouts.field.overlay.mft;

import org.jspecify.annotations.NullMarked;
