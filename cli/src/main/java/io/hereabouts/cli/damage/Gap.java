package io.hereabouts.cli.damage;

/**
 * A place in a segment at which records are damaged or missing. Both ranges exclude their end.
 *
 * @param fromByte the position of the first damaged byte in the file
 * @param toByte equal to {@code fromByte} if the records are missing
 * @param fromOffset the first Kafka offset that may be lost
 * @param toOffset equal to {@code fromOffset} if no file shows how many records the damaged bytes held
 */
record Gap(long fromByte, long toByte, long fromOffset, long toOffset) {}
