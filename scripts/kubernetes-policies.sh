# shellcheck shell=bash
# Tests rollout-policies.yaml for kubernetes-check.sh. No controller runs, so it creates
# the pods, writes the statuses and impersonates the StatefulSet controller.

k() { kubectl --namespace "$namespace" "$@"; }
set_status() { k patch "$1" --subresource status --type merge --patch "status: $2" >/dev/null; }

# Usage: create_pod NAME
create_pod() {
  k get "statefulset/$set" -o jsonpath="
apiVersion: v1
kind: Pod
metadata:
  name: $1
  labels:
    app: escapement-node
    controller-revision-hash: current
  ownerReferences:
    - apiVersion: apps/v1
      kind: StatefulSet
      name: $set
      uid: {.metadata.uid}
spec:
  securityContext: {.spec.template.spec.securityContext}
  containers:
    - name: service
      image: none
      securityContext: {.spec.template.spec.containers[0].securityContext}
" | k create -f -
  set_status "pod/$1" '{conditions: [{type: Ready, status: "True"}], containerStatuses: [{name: service, state: {running: {}}}]}'
}

# Usage: expect_delete ORDINAL RESPONSE
#
# It retries, because the API server caches policies and their parameters.
expect_delete() {
  local got
  for _ in {1..30}; do
    got=$(k delete "pod/$set-$1" --dry-run=server --as system:serviceaccount:kube-system:statefulset-controller 2>&1) || true
    if [[ $got == *"$2"* ]]; then
      echo "ok: $namespace/$set-$1: $2"
      return
    fi
    sleep 1
  done
  echo "deleting $namespace/$set-$1: got \"$got\", want \"$2\"" >&2
  exit 1
}

# Usage: check_policies NAMESPACE STATEFULSET
check_policies() {
  local namespace=$1 set=$2
  k create serviceaccount default
  create_pod "$set-1"
  create_pod "$set-2"

  # Another application's exhausted budget and scale-down must block nothing.
  k create -f - <<'YAML'
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: other}
spec: {selector: {matchLabels: {app: other}}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: no-selector}
spec: {minAvailable: 1}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: other}
spec:
  selector: {matchLabels: {app: other}}
  template:
    metadata: {labels: {app: other}}
    spec: {containers: [{name: other, image: none}]}
YAML
  set_status pdb/other '{expectedPods: 9}'
  set_status statefulset/other '{replicas: 9}'

  set_status "statefulset/$set" '{replicas: 3, readyReplicas: 3, currentRevision: current}'
  set_status "pdb/$set" '{expectedPods: 3, disruptionsAllowed: 0}'
  expect_delete 2 'until the other nodes are ready'
  k delete "pod/$set-2" --dry-run=server # an operator may
  set_status "pdb/$set" '{disruptionsAllowed: 1}'
  expect_delete 1 deleted

  k patch "statefulset/$set" --patch 'spec: {replicas: 1}'
  expect_delete 1 'until the last node has left'
  expect_delete 2 deleted
  set_status "statefulset/$set" '{readyReplicas: 2}'
  expect_delete 2 'until a majority'

  k patch "statefulset/$set" --patch 'spec: {replicas: 3}'
  set_status "pod/$set-1" '{conditions: [{type: Ready, status: "False"}]}'
  expect_delete 1 'until this node is ready'
}
