package io.hereabouts.cli.damage;

import java.util.OptionalLong;

/**
 * A place in a segment at which records are damaged or missing. Both ranges exclude their end.
 *
 * @param fromByte the position of the first damaged byte in the file
 * @param toByte equal to {@code fromByte} if the records are missing
 * @param fromOffset the first Kafka offset that may be lost
 * @param toOffset equal to {@code fromOffset} if no file shows how many records the damaged bytes held
 * @param transactionOffset the first offset of the oldest transaction that is open at this place, if any. The gap may
 *     have held its marker.
 */
record Gap(long fromByte, long toByte, long fromOffset, long toOffset, OptionalLong transactionOffset) {

    Gap until(long offset) {
        return new Gap(fromByte, toByte, fromOffset, offset, transactionOffset);
    }
}
