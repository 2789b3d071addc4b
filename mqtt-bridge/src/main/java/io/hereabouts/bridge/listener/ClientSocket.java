package io.hereabouts.bridge.listener;

/** A client's channel that knows how many bytes it has received, but not read yet. */
interface ClientSocket {

    /** Returns the number of bytes in the operating system's receive buffer, or 0 if the socket is closed. */
    int unreadBytes();
}
