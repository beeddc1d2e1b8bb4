apiVersion: v2
name: weir
description: Collects pod logs and Kubernetes events, and delivers them to Loki
type: application
version: 0.13.0
appVersion: 0.13.0
