# Three nodes and a stateless worker on one host. See docs/deployment.md.
name: escapement

x-service: &service
  image: escapement-service
  pull_policy: never
  restart: unless-stopped
  read_only: true
  tmpfs: ["/tmp:mode=1777"] # Docker mounts it as root
  cap_drop: [ALL]
  stop_grace_period: 30s # DRAIN_TIMEOUT plus 25 s

x-node-environment: &node-environment
  ESCAPEMENT_EDITION: "2027"
  CLUSTER_ADDR: ":7400"
  CLUSTER_PEERS: a=a:7400,b=b:7400,c=c:7400
  CLUSTER_SECRET: ${CLUSTER_SECRET:?set it in .env}
  CLUSTER_ACCEPT_SECRETS: ${CLUSTER_ACCEPT_SECRETS:-}
  CONSOLE_PASSWORD: ${CONSOLE_PASSWORD:?set it in .env}
  CONSOLE_TOKEN: ${CONSOLE_TOKEN:?set it in .env}
  WORKER_TOKEN: ${WORKER_TOKEN:?set it in .env}
  WORKER_ACCEPT_TOKENS: ${WORKER_ACCEPT_TOKENS:-}
  GRPC_ADDR: ":7443"
  GRPC_INSECURE: "true" # this traffic stays on the host
  BACKUP_DIR: /backups

services:
  a:
    <<: *service
    environment: {<<: *node-environment, NODE_ID: a, CLUSTER_ADVERTISE: "a:7400"}
    volumes: ["data-a:/data", "backups:/backups"]
    ports: ["127.0.0.1:8081:8080"]
  b:
    <<: *service
    environment: {<<: *node-environment, NODE_ID: b, CLUSTER_ADVERTISE: "b:7400"}
    volumes: ["data-b:/data", "backups:/backups"]
    ports: ["127.0.0.1:8082:8080"]
  c:
    <<: *service
    environment: {<<: *node-environment, NODE_ID: c, CLUSTER_ADVERTISE: "c:7400"}
    volumes: ["data-c:/data", "backups:/backups"]
    ports: ["127.0.0.1:8083:8080"]
  worker:
    <<: *service
    environment:
      ESCAPEMENT_EDITION: "2027"
      MODE: worker
      NODES: a:7443,b:7443,c:7443
      WORKER_TOKEN: ${WORKER_TOKEN:?set it in .env}
      ESCAPEMENT_WORKER_DIR: /data/worker
    volumes: [/data] # anonymous, so that each replica has its own

volumes:
  data-a:
  data-b:
  data-c:
  backups:
