apiVersion: v2
name: rum
description: "RUM remote memory: memory servers (silos), and Redis and S3 servers that store their data on them"
version: 0.5.0
appVersion: 0.5.0
