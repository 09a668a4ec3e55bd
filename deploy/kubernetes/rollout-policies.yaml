# The controller of a Parallel StatefulSet deletes a pod even while another is down.
# These policies refuse that, and the controller retries later. They restrict nobody
# else, and do not protect the unready pod of a broken release, so it can be rolled back.
#
# All installations in a cluster share them. Keep them when you uninstall: recreated
# bindings can see stale parameters until the API server restarts. The annotations make
# Argo CD, Flux and Helm keep them, but not "kubectl delete -k".
#
# They find their parameters without names or new labels, so they also cover renamed
# installations and those of earlier releases.
---
# Rollouts respect the disruption budget, as evictions do.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: escapement-disruption-budget
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
    helm.sh/resource-policy: keep
spec:
  paramKind: {apiVersion: policy/v1, kind: PodDisruptionBudget}
  matchConstraints:
    objectSelector:
      matchLabels: {app: escapement-node}
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [DELETE]}
  matchConditions:
    - name: by-controller
      expression: request.userInfo.username == 'system:serviceaccount:kube-system:statefulset-controller'
    - name: own-budget
      expression: >-
        params.spec.?selector.?matchLabels.?app.hasValue() &&
        params.spec.selector.matchLabels.all(k, oldObject.metadata.labels[?k] == params.spec.selector.matchLabels[?k])
    - name: ready
      expression: oldObject.status.?conditions.orValue([]).exists(c, c.type == 'Ready' && c.status == 'True')
  validations:
    - expression: params.status.disruptionsAllowed > 0 || params.status.expectedPods == 0
      message: waiting until the other nodes are ready
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: escapement-disruption-budget
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
    helm.sh/resource-policy: keep
spec:
  policyName: escapement-disruption-budget
  paramRef: {selector: {}, parameterNotFoundAction: Allow} # all in the pod's namespace
  validationActions: [Deny]
---
# A scale-down stops the last pod first, and finishes before a rollout starts.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: escapement-stop-order
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
    helm.sh/resource-policy: keep
spec:
  paramKind: {apiVersion: apps/v1, kind: StatefulSet}
  matchConstraints:
    objectSelector:
      matchLabels: {app: escapement-node}
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [DELETE]}
  matchConditions:
    - name: by-controller
      expression: request.userInfo.username == 'system:serviceaccount:kube-system:statefulset-controller'
    - name: own-set
      expression: oldObject.metadata.?ownerReferences.orValue([]).exists(o, o.uid == params.metadata.uid)
    - name: running
      expression: oldObject.status.?containerStatuses.orValue([]).exists(c, c.name == 'service' && has(c.state.running))
  variables:
    - name: ordinal
      expression: int(oldObject.metadata.name.substring(oldObject.metadata.name.lastIndexOf('-') + 1))
    - name: ready
      expression: oldObject.status.conditions.exists(c, c.type == 'Ready' && c.status == 'True')
    - name: shrinking
      expression: params.spec.replicas > 0 && params.status.replicas > params.spec.replicas
  validations:
    - expression: >-
        !variables.shrinking || variables.ordinal + 1 >= params.status.replicas
      message: waiting until the last node has left
    - expression: >-
        !variables.shrinking || !variables.ready ||
        2 * (params.status.?readyReplicas.orValue(0) - 1) > params.status.replicas - 1
      message: waiting until a majority of the other nodes is ready
    # An unready pod of the last complete rollout may only be slow, and still vote.
    - expression: >-
        variables.ready || variables.ordinal >= params.spec.replicas ||
        oldObject.metadata.labels['controller-revision-hash'] != params.status.currentRevision
      message: waiting until this node is ready; delete its pod to replace it now
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: escapement-stop-order
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
    helm.sh/resource-policy: keep
spec:
  policyName: escapement-stop-order
  paramRef: {selector: {}, parameterNotFoundAction: Allow} # all in the pod's namespace
  validationActions: [Deny]
