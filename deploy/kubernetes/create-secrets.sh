#!/usr/bin/env bash
# Creates the namespace, random credentials and the certificate that workers
# verify. It fails rather than replace existing ones.
#
# Usage: create-secrets.sh [NAMESPACE [KUBECTL_FLAG...]]
set -euo pipefail
namespace=${1:-escapement}
kubectl=(kubectl "${@:2}" --namespace "$namespace")

dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT

for name in CLUSTER_SECRET CONSOLE_PASSWORD CONSOLE_TOKEN WORKER_TOKEN AUTOSCALER_TOKEN; do
  value=$(openssl rand -hex 32)
  echo "$name=$value"
done >"$dir/env"
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 3650 \
  -subj /CN=escapement -addext subjectAltName=DNS:escapement -keyout "$dir/tls.key" -out "$dir/tls.crt"

"${kubectl[@]}" create namespace "$namespace"
"${kubectl[@]}" label namespace "$namespace" pod-security.kubernetes.io/{enforce,warn}=restricted
"${kubectl[@]}" create secret generic escapement --from-env-file "$dir/env"
"${kubectl[@]}" create secret tls escapement-tls --cert "$dir/tls.crt" --key "$dir/tls.key"
