#!/bin/sh
# A car subscribes to severe warnings from within 500 m, and a sensor publishes one, with mosquitto's clients.
# usage: mosquitto.sh PORT
port=$1

# -d prints "Subscribed" when the SUBACK arrives: from then on the subscription is active
stdbuf -oL mosquitto_sub -V 5 -p "$port" -q 1 -t 'warnings/#' -C 1 -d -F 'got %t %p' \
    -D connect user-property location 'POINT (13.4 52.5)' \
    -D subscribe user-property geofence 'AROUND (500)' \
    -D subscribe user-property content-filter 'payload.level > 2' |
    while read -r line; do
        case $line in
        Subscribed*)
            mosquitto_pub -V 5 -p "$port" -q 1 -t warnings/ice -m '{"level": 3}' \
                -D publish user-property location 'POINT (13.405 52.5)'
            ;;
        got*) echo "$line" ;;
        esac
    done
