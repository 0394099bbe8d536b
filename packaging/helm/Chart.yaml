apiVersion: v2
name: fletch
description: The masters and workers of a Fletch cluster
version: 1.11.0
appVersion: 1.11.0
kubeVersion: ">=1.27.0-0"
