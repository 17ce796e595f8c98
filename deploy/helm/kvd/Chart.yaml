apiVersion: v2
name: kvd
description: A Redis-compatible server that does not lose writes
type: application
# Both are RELEASE of the Makefile.
version: 0.8.0
appVersion: 0.8.0
keywords: [redis, raft, key-value]
