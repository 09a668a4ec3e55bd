#!/usr/bin/env bash
# Applies deploy/kubernetes to a temporary API server on loopback, with strict
# validation and the restricted Pod Security Standard. It upgrades the manifests of
# the revision PREVIOUS, and tests the admission policies. No pods run.
#
# Requires etcd, kube-apiserver, kubectl, git and openssl. It uses three ports,
# starting at PORT.
set -euo pipefail
crds=$(realpath "${KEDA_CRDS:?set it to the keda-VERSION-crds.yaml file of a KEDA release}")
cd "$(dirname "$0")/../deploy/kubernetes"

port=${PORT:-26443}
etcd_url=http://127.0.0.1:$((port + 1))
peer_url=http://127.0.0.1:$((port + 2))
work=$(mktemp -d)
trap 'kill -KILL $(jobs -p) 2>/dev/null || true; wait 2>/dev/null; rm -rf "$work"' EXIT
export KUBECONFIG=$work/kubeconfig KUBECACHEDIR=$work/cache

token=$(openssl rand -hex 16)
echo "$token,admin,admin,system:masters" >"$work/tokens"
openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=test -addext subjectAltName=IP:127.0.0.1 \
  -keyout "$work/key" -out "$work/cert" 2>/dev/null
kubectl config set-cluster test --server "https://127.0.0.1:$port" --certificate-authority "$work/cert"
kubectl config set-credentials test --token "$token"
kubectl config set-context test --cluster test --user test
kubectl config use-context test

etcd --data-dir "$work/etcd" --listen-client-urls "$etcd_url" --advertise-client-urls "$etcd_url" \
  --listen-peer-urls "$peer_url" --initial-advertise-peer-urls "$peer_url" \
  --initial-cluster "default=$peer_url" >"$work/etcd.log" 2>&1 &
kube-apiserver --etcd-servers "$etcd_url" --bind-address 127.0.0.1 --advertise-address 127.0.0.1 \
  --secure-port "$port" --endpoint-reconciler-type none --token-auth-file "$work/tokens" \
  --tls-cert-file "$work/cert" --tls-private-key-file "$work/key" --authorization-mode RBAC \
  --service-account-issuer test --service-account-key-file "$work/key" \
  --service-account-signing-key-file "$work/key" >"$work/apiserver.log" 2>&1 &

until kubectl get --raw /readyz >/dev/null 2>&1; do
  if [ "$SECONDS" -gt 180 ] || [ "$(jobs -rp | wc -l)" -lt 2 ]; then
    tail "$work"/*.log >&2
    exit 1
  fi
  sleep 2
done

kubectl version
apply() { kubectl apply -k "$1" --server-side --validate=strict --warnings-as-errors; }
# shellcheck source=scripts/kubernetes-policies.sh
source ../../scripts/kubernetes-policies.sh

mkdir "$work/previous" "$work/overlay"
git -C ../.. archive "${PREVIOUS:-d1b01c80}" deploy | tar -x -C "$work/previous"
cp -R .. "$work/deploy"

# Usage: install_in NAMESPACE BASE [NAME_PREFIX]
install_in() {
  ./create-secrets.sh "$1"
  echo "{namespace: $1, resources: [../$2/kubernetes], namePrefix: '${3:-}'}" >"$work/overlay/kustomization.yaml"
  apply "$work/overlay"
}

install_in renamed deploy prod-eu- # first, so that only its own policies exist
check_policies renamed prod-eu-node
kubectl auth can-i get statefulset/prod-eu-node -n renamed --as system:serviceaccount:renamed:default
install_in escapement previous/deploy
install_in outdated previous/deploy
apply .
kubectl delete validatingadmissionpolicybindings prod-eu-escapement-{disruption-budget,stop-order}
check_policies escapement node
check_policies outdated node

kubectl create -f "$crds"
kubectl wait --for condition=Established crd --all
echo 'components: [keda]' >>"$work/deploy/kubernetes/kustomization.yaml"
apply "$work/deploy/serve"
