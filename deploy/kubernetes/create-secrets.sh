#!/usr/bin/env bash
# Creates the namespace, random credentials and the certificate that workers
# verify. It fails rather than replace existing ones.
set -euo pipefail

dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT

for name in CLUSTER_SECRET CONSOLE_PASSWORD CONSOLE_TOKEN WORKER_TOKEN AUTOSCALER_TOKEN; do
  value=$(openssl rand -hex 32)
  echo "$name=$value"
done >"$dir/env"
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 3650 \
  -subj /CN=escapement -addext subjectAltName=DNS:escapement -keyout "$dir/tls.key" -out "$dir/tls.crt"

kubectl create namespace escapement
kubectl label namespace escapement pod-security.kubernetes.io/{enforce,warn}=restricted
kubectl -n escapement create secret generic escapement --from-env-file "$dir/env"
kubectl -n escapement create secret tls escapement-tls --cert "$dir/tls.crt" --key "$dir/tls.key"
