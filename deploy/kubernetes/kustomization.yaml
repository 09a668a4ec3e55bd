apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: escapement # also in the URL in keda/autoscaling.yaml
resources:
  - nodes.yaml
  - workers.yaml
  - rollout-policies.yaml # cluster-wide
configurations: [name-references.yaml]
# components: [keda] # without it, set replicas in workers.yaml
images:
  - name: escapement-service
    newName: registry.example.com/escapement-service
    newTag: "1"
