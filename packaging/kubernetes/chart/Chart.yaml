apiVersion: v2
name: proconsul
description: Proconsul's servers, and a service mesh for annotated pods
version: 0.6.0
appVersion: 0.6.0
# Native sidecars, conditions for webhooks, and the hook `sleep`.
kubeVersion: ">= 1.30.0-0"
