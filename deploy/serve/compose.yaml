# Makes ../compose.yaml run "escapement serve". See docs/deployment.md.
x-worker: &worker
  entrypoint: [escapement, serve, --commands=/jobs/commands.conf]
  volumes: ["./serve/jobs:/jobs:ro"] # relative to ../compose.yaml

x-node: &node
  <<: *worker
  command: [--schedules=/jobs/schedules.yaml]

services:
  a: *node
  b: *node
  c: *node
  worker: *worker
