/** MFT-PubSub (Amozarrain and Larrea, Wireless Networks 29, 2023): a spanning tree that follows moving brokers. */
@NullMarked
package io.hereabouts.overlay.mft;

import org.jspecify.annotations.NullMarked;
