apiVersion: v2
name: plimsoll
description: A durable log broker and job queue, alone or as a pair
type: application
# `realfs/package/build chart` takes both from Cargo.toml.
version: 0.0.0
appVersion: "0.0.0"
