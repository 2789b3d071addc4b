apiVersion: v2
name: hereabouts
description: Spatially aware publish/subscribe for MQTT 5, on an existing Kafka and PostGIS
type: application
version: 5.0.0-SNAPSHOT
appVersion: "5.0.0-SNAPSHOT"
kubeVersion: ">=1.27.0-0"
keywords: [mqtt, kafka, geospatial, geofencing]
